package deployment

import (
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/run/spec"
)

// This file has the changes of the files that may help against a risk, and puts them into words.

// editsFor returns what the flaws of some risks suggest, and then what the vendor advises against their causes.
func editsFor(risks []Risk, about conffile.Deployment, documented []clients.Risk) (all []conffile.Edit) {
	if about.Key == nil {
		return nil
	}
	var advised []string
	for _, risk := range risks {
		for _, f := range risk.Flaws {
			all = append(all, conffile.Edit{Lines: linesOf(about, f.Fix), Omit: usedOf(about, f.Omit)})
		}
		for _, known := range documented {
			if known.Text == risk.Note {
				advised = append(advised, known.Fix)
			}
		}
	}
	all = append(all, conffile.Edit{Lines: linesOf(about, strings.Join(advised, ";"))})
	var distinct []conffile.Edit
	for _, e := range all {
		if labelOf(e) != "" && !slices.ContainsFunc(distinct, func(other conffile.Edit) bool { return labelOf(other) == labelOf(e) }) {
			distinct = append(distinct, e)
		}
	}
	return distinct
}

// linesOf returns the lines of a fix, except those that all nodes have already.
func linesOf(about conffile.Deployment, fix string) (lines []string) {
	for line := range strings.SplitSeq(fix, ";") {
		if line == "" || slices.Contains(lines, line) {
			continue
		}
		own := about.Used.Named(about.Key(line))
		if len(own) != 1 || own[0].Node != 0 || own[0].Shown != line {
			lines = append(lines, line)
		}
	}
	return lines
}

// usedOf returns some lines as the account has them, with their IDs.
func usedOf(about conffile.Deployment, lines conffile.Lines) conffile.Lines {
	return about.Used.Where(func(used conffile.Line) bool {
		return slices.ContainsFunc(lines, func(l conffile.Line) bool { return l.Text == used.Text })
	})
}

// edited returns a test whose servers have an edit.
func edited(t spec.Test, e conffile.Edit) spec.Test {
	t = withLines(t, strings.Join(e.Lines, ";"))
	for _, l := range e.Omit {
		t.Options[conffile.OmitOption] = strings.TrimPrefix(t.Options[conffile.OmitOption]+","+l.ID, ",")
	}
	return t
}

// labelOf names an edit in the words "with …" or "without …".
func labelOf(e conffile.Edit) string {
	var parts []string
	if e.Lines != nil {
		parts = append(parts, "with "+quoted(e.Lines))
	}
	if len(e.Omit) > 0 {
		parts = append(parts, "without "+e.Omit.Places())
	}
	return strings.Join(parts, ", and ")
}

// describe says how the files change.
func describe(e conffile.Edit, about conffile.Deployment) string {
	var sentences, added []string
	for _, line := range e.Lines {
		own := about.Used.Named(about.Key(line)).Where(func(l conffile.Line) bool { return l.Shown != inFormOf(l, line) })
		isRepeatable := slices.ContainsFunc(own, func(l conffile.Line) bool { return strings.HasSuffix(l.Key, "rename-command") })
		if len(own) == 0 || isRepeatable {
			added = append(added, line)
			continue
		}
		sentences = append(sentences, fmt.Sprintf("Change %s to %s.", own.Places(), quoted([]string{inFormOf(own[0], line)})))
	}
	if added != nil {
		sentences = append(sentences, "Give each node "+quoted(added)+".")
	}
	if len(e.Omit) > 0 {
		sentences = append(sentences, "Remove "+e.Omit.Places()+" on each node.")
	}
	return strings.Join(sentences, " ")
}

// inFormOf returns a line as a variable, a property or a field of YAML, if the operator's line has that form.
func inFormOf(own conffile.Line, line string) string {
	key, value, isAssignment := strings.Cut(line, "=")
	start, hasValue := strings.CutSuffix(own.Shown, own.Value)
	if !isAssignment || strings.Contains(key, " ") || !hasValue {
		return line
	}
	return start + value
}

func quoted(lines []string) string {
	var all []string
	for _, line := range lines {
		all = append(all, "“"+line+"”")
	}
	return phrase.List(all)
}

// Untried returns the advice for some risks that needs no experiment, or "".
func (s Situation) Untried(risks []Risk) string { return remediesOf(risks, s.subject.About) }

// remediesOf returns what the flaws of some risks advise, apart from changes that can be tried. It begins with the backup.
func remediesOf(risks []Risk, about conffile.Deployment) string {
	var all []string
	for _, risk := range risks {
		for _, f := range risk.Flaws {
			if f.Remedy != "" {
				all = lists.AppendNew(all, about.Backup, f.Remedy)
			}
		}
	}
	return strings.Join(all, " ")
}
