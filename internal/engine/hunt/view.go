package hunt

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/internal/engine/search"
	"github.com/faultline-dev/faultline/internal/engine/search/requests"
	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/internal/facts/guarantee"
	"github.com/faultline-dev/faultline/internal/verdict"
)

// A view is a summary as the terminal, the page and JUnit show it.
type view struct {
	Summary

	// All has the findings and the design limitations, those that fail the hunt first.
	All        []shownFinding
	Situations []situation
	Untested   []string
	// Next says what to do about the findings.
	Next []string
}

// A shownFinding is a finding with the words for its row.
type shownFinding struct {
	search.Finding

	// Number is that of its folder. In merged hunts it is its position.
	Number string
	// Noun is its class, such as "known bug, accepted". Reference names a known bug and its fix.
	Noun, Reference string
}

// A situation is a row of the table of a client program.
type situation struct {
	Name   string
	Answer verdict.Answer
	// Detail says what goes wrong, or why the situation was not tested. Fix is that of a design limitation.
	Detail, Fix string
}

func (s Summary) view() view {
	v := view{Summary: s, Untested: s.untested()}
	all := slices.Concat(s.Findings, s.Limitations)
	for _, fails := range []bool{true, false} {
		for _, f := range all {
			if f.Fails() == fails {
				v.All = append(v.All, s.show(f, len(v.All)+1))
			}
		}
	}
	for _, row := range s.Conclusion.Rows {
		if row.Table != requests.Guarantees {
			v.Situations = append(v.Situations, v.situation(row))
		}
	}
	v.Next = v.next()
	return v
}

func (s Summary) show(f search.Finding, position int) shownFinding {
	shown := shownFinding{Finding: f, Noun: verdict.ClassNoun(f.Class, s.Client != "")}
	shown.Reference = verdict.KnownBugText(f.Signature.Bug, f.Fixed)
	shown.Number, _, _ = strings.Cut(filepath.Base(f.Folder), "-")
	if s.Folder == "" || f.Run == search.OwnFolder {
		shown.Number = strconv.Itoa(position)
	}
	if s.Client != "" && f.Anywhere {
		shown.Noun += " of the servers"
	}
	switch {
	case f.Status == search.StatusAccepted:
		shown.Noun += ", accepted"
	case !f.Fails():
		shown.Noun += ", allowed"
	}
	return shown
}

func (v view) situation(row verdict.RowAnswer) situation {
	s := situation{Name: row.Name, Answer: row.Answer, Detail: row.Detail}
	var causes []string
	for _, id := range row.Findings {
		i := slices.IndexFunc(v.All, func(f shownFinding) bool { return f.Folder == id })
		if i < 0 {
			continue
		}
		f := v.All[i]
		causes = append(causes, fmt.Sprintf("%s (#%s)", f.Title(), f.Number))
		if row.Answer == verdict.Limitation && s.Fix == "" {
			s.Fix = guarantee.LimitationNamed(f.Signature.Limitation).Fix
		}
	}
	if causes != nil {
		s.Detail = strings.Join(causes, ", ")
	}
	return s
}

// next returns the sentences that say what to do about the findings that fail the hunt.
func (v view) next() (lines []string) {
	failing := map[anomaly.Class]int{}
	for _, f := range v.All {
		if f.Fails() {
			failing[f.Class]++
		}
	}
	known := "the known.yaml of a hunt"
	if v.Folder != "" {
		known = shell.Join(filepath.Join(v.Folder, search.KnownFile))
	}
	switch {
	case failing[anomaly.Bug] > 0 && v.Client != "":
		lines = append(lines, "Fix the bugs, and hunt again. Each has a command that repeats it.")
	case failing[anomaly.Bug] > 0:
		lines = append(lines, "Each bug has the draft of a report. To fail only for other bugs, add --known "+known)
	case failing[anomaly.Documented] > 0:
		lines = append(lines,
			"No code of this design can avoid the design limitations, but they break what the program promises.",
			"To accept them in CI, add --known "+known)
	}
	if failing[anomaly.KnownBug] > 0 {
		lines = append(lines, "To fail only for bugs that are not known, add --ignore-known-bugs.")
	}
	return lines
}

// Word returns the verdict for a reader. With accepted findings, the system is not correct.
func (v view) Word() string {
	accepted := func(f shownFinding) bool { return f.Status == search.StatusAccepted }
	if v.Verdict == checker.Valid && slices.ContainsFunc(v.All, accepted) {
		return search.StatusAccepted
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
