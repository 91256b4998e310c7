package suites

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/render"
)

// This file says what the suite of a deployment is going to test.

// introduction names the files, the release, the servers and the time of a fail-over.
func (s Suite) introduction() []string {
	subject := s.survey.subject
	text := fmt.Sprintf("The deployment has %s.", phrase.Plural(len(subject.Servers), "server"))
	if subject.Failover > 0 && len(subject.Servers) > 1 {
		text += fmt.Sprintf(" With your timers, a fail-over takes up to %s.", phrase.Seconds(subject.Failover))
	}
	if subject.Test.Config == "" {
		return []string{text}
	}
	release := fmt.Sprintf("The release is %s %s", s.Name, subject.Release)
	switch own := cmp.Or(subject.Test.Image, subject.Test.Binary); {
	case own != "":
		release = "The servers run " + own
	case subject.Test.Version != "":
	case subject.About.Release != "":
		release += ", as your images say"
	default:
		release += ", since the files name none; --version changes that"
	}
	return []string{"Your files: " + subject.Test.Config, release + ". " + text}
}

// setup says what is tested, and how that differs from the files.
func (s Suite) setup() []string {
	subject := s.survey.subject
	isNoted := func(k conffile.Kind) bool { return k.IsHarmless() || slices.Contains(subject.Tolerance.Differences, k) }
	return slices.Concat(s.introduction(), subject.About.Differences.Where(isNoted).Sentences())
}

// differences returns a warning for each kind of difference that keeps a situation from passing.
func (s *survey) differences() (warnings []string) {
	open := s.subject.About.Differences.Open(s.subject.Tolerance.Differences...)
	for _, name := range open.Kinds() {
		kind, affected, tested := conffile.Kind(name), []string{}, 0
		for _, situation := range s.situations {
			if situation.Impossible != "" {
				continue
			}
			if tested++; kind.Affects(situation.Name) {
				affected = append(affected, "“"+situation.Name+"”")
			}
		}
		consequence := phrase.List(affected) + " cannot pass"
		if len(affected) == tested {
			consequence = "no situation can pass"
		}
		if sentences := open.Where(func(k conffile.Kind) bool { return k == kind }).Sentences(); len(affected) > 0 {
			warnings = append(warnings, fmt.Sprintf("%s Unless you add --accept %s, %s.", strings.Join(sentences, " "), kind, consequence))
		}
	}
	return warnings
}

// estimate says how long the situations take with some runs at a time.
func (s Suite) estimate(parallel int) string {
	const start = 12 * time.Second // replicas and sentinels with their default timers need longer than Case.Time assumes
	var total time.Duration
	for _, c := range s.Cases {
		total += c.Time() + c.Expect.acceptance.situation.Waits + start
	}
	minutes := int(total/time.Duration(parallel)/time.Minute) + 1
	return fmt.Sprintf("Expect about %s for %s.", phrase.Plural(minutes, "minute"), phrase.Plural(len(s.Cases), "situation"))
}

// Note says what the suite of a deployment tests, and how long that takes with some runs at a time. It is nil for other
// suites.
func (s Suite) Note(parallel int) []string {
	if s.survey == nil {
		return nil
	}
	return append(s.setup(), s.estimate(parallel))
}

// WritePlan writes the nodes of a deployment, each line in which they differ from the files, and the situations.
func (s Suite) WritePlan(w io.Writer) error {
	var b bytes.Buffer
	subject := s.survey.subject
	for _, sentence := range s.setup() {
		b.WriteString(render.Document{render.Paragraph(sentence)}.Text(render.Log()))
	}
	fmt.Fprintln(&b, "\nNodes:")
	for _, line := range subject.About.Nodes {
		fmt.Fprintln(&b, "  "+plain.Clean(line))
	}
	for _, service := range subject.Services {
		if subject.Test.Config == "" {
			fmt.Fprintf(&b, "  %s: %s\n", plain.Clean(strings.Join(service.Nodes, ", ")), plain.Clean(cmp.Or(service.Image, "built from its folder")))
		}
	}
	details := subject.About.Differences.Changes()
	if len(subject.About.Differences) == 0 {
		details = []string{"The servers get your files as they are."}
	}
	if details != nil {
		fmt.Fprintln(&b)
	}
	for _, line := range details {
		fmt.Fprintln(&b, plain.Clean(line))
	}
	fmt.Fprintln(&b, "\nSituations:")
	for _, situation := range s.survey.situations {
		if situation.Impossible != "" {
			fmt.Fprintf(&b, "  %s (not tested: %s)\n", situation.Name, plain.Clean(situation.Impossible))
		} else if slices.ContainsFunc(s.Cases, func(c Case) bool { return c.Name == situation.Name }) {
			line := "  " + situation.Name
			if open := subject.Open(situation.Name); len(open) > 0 {
				line += " (cannot pass without --accept " + plain.Clean(strings.Join(open.Kinds(), ",")) + ")"
			}
			fmt.Fprintln(&b, line)
		}
	}
	if subject.Unmeasured {
		fmt.Fprintln(&b, "The suite first starts the services once, to measure their fail-over.")
	} else {
		fmt.Fprintln(&b, s.estimate(s.Parallel()))
	}
	_, err := b.WriteTo(w)
	return err
}
