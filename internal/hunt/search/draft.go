package search

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/internal/base/build"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/sequence"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// DraftFile is the draft of a bug report, in the folder of a finding.
const DraftFile = "draft.md"

// draft returns a bug report in Markdown. command repeats the run s from within the finding's folder.
func draft(subject string, f findings.Finding, s stored, command string) render.Document {
	var d render.Document
	add := func(title string, body ...render.Block) { d = append(d, render.Section{Title: title, Body: body}) }
	kind, t, run := anomaly.Of(f.Anomaly), s.job.Test(), filepath.Base(s.Folder)
	if t.Client != "" { // the command stands in a block below
		subject = Tested("A client program", subject)
	}
	d = append(d, render.Verdict{Word: subject + ":", Text: kind.One, Details: "Expected: " + kind.Promise})
	explain := f.Explain
	var shown *rundir.Anomaly
	if i := s.indexOf(f); i >= 0 {
		explain, shown = s.Anomalies[i].Explain, &s.Anomalies[i]
	}
	if s.Doubt != nil && shown != nil && slices.Contains(s.Doubt.Anomalies, shown.Name) {
		explain += " " + s.Doubt.String()
	}
	add("What happened", render.Code(storyLines(s.Folder, shown)), render.Paragraph(explain))
	add("The commands that have shown it", render.Code(f.Commands))
	if len(f.Commands) > 0 && f.Signature.Symptom == findings.Disagreement {
		d = append(d, render.Paragraph("They need a server with at least one replica. Send them to the primary or leader, then ask each server."))
	}
	add("Requests", sequence.Figure(s.Exchanges))
	if c := f.Crash; c != nil {
		add("The crash", render.List(c.Story))
		add("The file operations around it", render.Code(c.Operations))
		add("How to repeat it without faultline", render.List(f.CrashLines(run)),
			render.Paragraph("Unpack with tar -xpzf, and start the server on the result. The report has its command and its requests."))
	}
	add("Known bug "+verdict.KnownBugText(f.Signature.Bug, f.Fixed), render.List(f.Known))
	var variants render.List
	for _, v := range f.Variants {
		variants = append(variants, v.Folder+", "+f.Describe(v))
	}
	add(f.LogHeading(), render.Code(f.LogTexts()))
	add("What replays have shown", render.List(f.Facts()))
	add("Other runs that the same cause can explain", variants)
	settings := render.Code{fmt.Sprintf("%s, workload %s, %s, %v", phrase.Plural(t.Nodes, "node"), t.Workload, phrase.Plural(s.Concurrency, "client"), t.Time)}
	for _, name := range slices.Sorted(maps.Keys(t.Options)) {
		settings = append(settings, name+"="+t.Options[name])
	}
	add("Settings", settings)
	add("Faults", render.List(faultLines(s.Folder)))
	add("How to repeat it, in this folder", render.Command{Text: command})
	version, _ := build.Version()
	const found = "Found by faultline %s. The report has the operations, the logs, and every setting that differs from the default."
	return append(d, cite(fmt.Sprintf(found, version), "the report", run+"/"+rundir.IndexFile))
}

// referral returns the draft for a variant of a finding.
func referral(lead findings.Finding) render.Document {
	name := filepath.Base(lead.Folder)
	return cite("This run is a variant of another finding.", name, "../"+name+"/"+DraftFile)
}

// cite returns a text that ends with a link.
func cite(text, name, address string) render.Document {
	return render.Document{render.Statements{{Kind: render.Explanation, Text: text, Evidence: []render.Source{{Name: name, Address: address}}}}}
}

// faultLines describes the faults that have started in a run.
func faultLines(folder string) (lines []string) {
	for _, s := range Executed(folder).Steps {
		if d := s.Done; d != nil && d.Bit {
			line := fmt.Sprintf("%v on %s for %.1f s", s.Spec(), strings.Join(d.Targets, ", "), (d.End - d.Start).Seconds())
			if s.When == nil {
				lines = append(lines, fmt.Sprintf("%s, at %.1f s", line, s.At.Seconds()))
			} else {
				lines = append(lines, line+", "+s.When.String())
			}
		}
	}
	return lines
}

// storyLines returns the story of an anomaly of a stored run. It returns nil if a is nil, or if the run has no story.
func storyLines(folder string, a *rundir.Anomaly) []string {
	f, err := rundir.Open(folder)
	if err != nil || a == nil {
		return nil
	}
	run, _ := reports.Read(f) // the story has what could be read
	return reports.Story(run, *a)
}
