package hunt

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/requests"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// A view is a summary as the terminal, the page and JUnit show it.
type view struct {
	Summary

	// All has the findings and the design limitations, those that fail the hunt first.
	All []shownFinding
	// full is set for the page and JUnit, which have room for all details. pageDir is the folder of a page, or "".
	full    bool
	pageDir string
}

// A shownFinding is a finding with the words for its row.
type shownFinding struct {
	findings.Finding

	// Number is that of its folder. In merged hunts it is its position.
	Number string
	// Noun is its class, such as "known bug, accepted". Reference names a known bug and its fix.
	Noun, Reference string
}

func (s Summary) view() view {
	v := view{Summary: s}
	all := slices.Concat(s.Findings, s.Limitations)
	slices.SortStableFunc(all, func(a, b findings.Finding) int { return cmp.Compare(listRank(a), listRank(b)) })
	for _, f := range all {
		v.All = append(v.All, s.show(f))
	}
	numberByFolders(v.All)
	return v
}

// shownRows returns the rows of the Conclusion that the reports of a client program show.
func (s Summary) shownRows() []verdict.RowAnswer {
	return slices.DeleteFunc(slices.Clone(s.Conclusion.Rows), func(row verdict.RowAnswer) bool {
		if s.table != "" {
			return row.Table != s.table
		}
		return row.Table == requests.Guarantees || s.Program == nil && s.Operations == nil
	})
}

// listRank puts the findings that fail first, and those that neither ext4 nor XFS can show last.
func listRank(f findings.Finding) int {
	switch {
	case !f.OnRealDisks():
		return 2
	case !f.Fails():
		return 1
	}
	return 0
}

// numberByFolders gives each finding the number of its folder. These may repeat or have gaps if hunts were
// merged, or if replays have changed the groups. Then all are numbered by position.
func numberByFolders(all []shownFinding) {
	numbers := map[int]bool{}
	for i, f := range all {
		number := findings.NumberOf(f.Finding)
		all[i].Number = strconv.Itoa(number)
		if 1 <= number && number <= len(all) {
			numbers[number] = true
		}
	}
	if len(numbers) == len(all) {
		return
	}
	for i := range all {
		all[i].Number = strconv.Itoa(i + 1)
	}
}

func (s Summary) show(f findings.Finding) shownFinding {
	shown := shownFinding{Finding: f, Noun: verdict.ClassNoun(f.Class, s.Client != "")}
	shown.Reference = verdict.KnownBugText(f.Signature.Bug, f.Fixed)
	if s.Client != "" && f.Anywhere {
		shown.Noun += " of the servers"
	}
	switch {
	case f.Status == findings.StatusAccepted:
		shown.Noun += ", accepted"
	case !f.Fails():
		shown.Noun += ", allowed"
	}
	return shown
}

// tone colours only a finding that fails the hunt.
func (f shownFinding) tone() render.Tone {
	switch {
	case !f.Fails():
		return render.Soft
	case f.Class == anomaly.Bug:
		return render.Bad
	}
	return render.Unsure
}

// shortFix returns a sentence that says how to avoid the finding, or "".
func (f shownFinding) shortFix() string {
	if l := guarantee.LimitationNamed(f.Signature.Limitation); l.Name != "" {
		return sentence(l.Fix)
	}
	return f.Fix()
}

// sentence begins a text with a capital letter, unless it begins with a name such as n1, and ends it with a period.
func sentence(text string) string {
	first, _, _ := strings.Cut(text, " ")
	if first != "" && first != "etcd" && strings.Trim(first, "abcdefghijklmnopqrstuvwxyz") == "" {
		text = phrase.Capital(text)
	}
	if text != "" && !strings.HasSuffix(text, ".") {
		text += "."
	}
	return text
}

// Word returns the verdict for a reader. With accepted findings, the system is not correct.
func (v view) Word() string {
	accepted := func(f shownFinding) bool { return f.Status == findings.StatusAccepted }
	if v.Verdict == checker.Valid && slices.ContainsFunc(v.All, accepted) {
		return "known"
	}
	return v.Verdict.String()
}

// What returns the cell that says what goes wrong.
func (f shownFinding) What() string {
	if len(f.Forms) > 1 && f.Class != anomaly.Documented && f.Guarantee == "" {
		return fmt.Sprintf("%s (%d forms)", f.Title(), len(f.Forms))
	}
	return f.Title()
}
