package command

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker/anomaly/guide"
	"github.com/faultline-dev/faultline/options"
)

var updatePages = flag.Bool("update-pages", false, "write options.md and anomalies.md in docs/reference again")

// TestGeneratedPages compares the pages with what `faultline list` shows.
func TestGeneratedPages(t *testing.T) {
	env, _ := quiet()
	for name, want := range map[string]string{"options.md": optionsPage(&env), "anomalies.md": anomaliesPage()} {
		path := "../../../docs/reference/" + name
		if *updatePages {
			if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := os.ReadFile(path); err != nil || string(got) != want {
			t.Errorf("docs/reference/%s is outdated: run make docs (%v)", name, err)
		}
	}
}

// tableCell keeps a description from ending its cell, or from being read as HTML.
func tableCell(s string) string {
	return strings.NewReplacer("|", `\|`, "<", "&lt;", "\n", " ").Replace(s)
}

func optionsPage(env *Env) string {
	var b strings.Builder
	b.WriteString("# Options\n\n`make docs` generates this page. Set an option with `--opt NAME=VALUE`, or under `opts` in a suite.\n" +
		"`faultline help run` shows the flags.\n\n[Runs](#runs) · [Systems](#systems) · [Workloads](#workloads) · [Faults](#faults)\n")
	for _, part := range []struct {
		title, list string
		entries     []entry
	}{
		{"Runs", "options", env.runEntries()},
		{"Systems", "systems", env.systemEntries()},
		{"Workloads", "workloads", env.workloadEntries()},
		{"Faults", "faults", env.faultEntries()},
	} {
		fmt.Fprintf(&b, "\n## %s\n\n`faultline list %s` prints the same.\n", part.title, part.list)
		firstOwner := map[string]string{}
		for _, e := range part.entries {
			fmt.Fprintf(&b, "\n### %s\n\n%s\n", e.Name, tableCell(e.Doc))
			if len(e.Args) > 0 {
				b.WriteString("\n| variant | meaning |\n|---|---|\n")
			}
			for _, a := range e.Args {
				fmt.Fprintf(&b, "| `%s:%s` | %s |\n", e.Name, a.Name, tableCell(a.Doc))
			}
			writeOptions(&b, e, firstOwner)
		}
	}
	return b.String()
}

// writeOptions writes the table of an entry's options. A row that an earlier entry has too becomes a link to that entry.
func writeOptions(b *strings.Builder, e entry, firstOwner map[string]string) {
	var rows, owners []string
	shared := map[string][]string{}
	for _, o := range e.Options {
		row := fmt.Sprintf("| `%s` | %s | %s | %s |\n", o.Name, tableCell(valuesOf(o)), tableCell(o.Default), tableCell(meaningOf(o)))
		same := strings.Replace(row, "`"+e.Name+".", "`", 1) // the options of a fault begin with its name
		owner, isRepeated := firstOwner[same]
		if !isRepeated {
			firstOwner[same], rows = e.Name, append(rows, row)
			continue
		}
		if shared[owner] == nil {
			owners = append(owners, owner)
		}
		shared[owner] = append(shared[owner], "`"+o.Name+"`")
	}
	if rows != nil {
		b.WriteString("\n| option | values | default | meaning |\n|---|---|---|---|\n" + strings.Join(rows, ""))
	}
	for _, owner := range owners {
		fmt.Fprintf(b, "\nAs in [%s](#%s): %s.\n", owner, strings.ReplaceAll(owner, "+", ""), strings.Join(shared[owner], ", "))
	}
}

func valuesOf(o options.Option) string {
	switch {
	case len(o.Values) > 0:
		return strings.Join(o.Values, ", ")
	case o.Min != "" && o.Max != "":
		return o.Min + " to " + o.Max
	case o.Min != "":
		return o.Min + " or more"
	}
	return string(o.Kind)
}

func meaningOf(o options.Option) string {
	text := o.Doc
	if len(o.Only) > 0 {
		text += " (only for " + strings.Join(o.Only, ", ") + ")"
	}
	if o.Since != "" {
		text += " (since version " + o.Since + ")"
	}
	return text
}

func anomaliesPage() string {
	var b strings.Builder
	b.WriteString("# Anomalies\n\n`make docs` generates this page, and `faultline list anomalies NAME` prints the same. The most serious come first.\n" +
		"Each anomaly has the rule that it violates, and a tiny history that shows it. " + guide.HowToRead + "\n\n")
	var links []string
	for _, e := range anomalyEntries() {
		links = append(links, fmt.Sprintf("[%s](#%s)", e.Name, strings.ToLower(e.Name)))
	}
	b.WriteString(strings.Join(links, " ·\n") + "\n")
	firstOwner := map[string]string{}
	// once returns a paragraph for the first anomaly that has it, and a link to that anomaly for the others.
	once := func(name, paragraph string) string {
		if owner, isRepeated := firstOwner[paragraph]; isRepeated {
			return fmt.Sprintf("See [%s](#%s).", owner, strings.ToLower(owner))
		}
		firstOwner[paragraph] = name
		return paragraph
	}
	for _, e := range anomalyEntries() {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n\n", e.Name, e.Doc)
		for i, step := range e.Guide.Example {
			fmt.Fprintf(&b, "%d. %s\n", i+1, step)
		}
		fmt.Fprintf(&b, "\n%s\n\n**Usual causes.** %s\n\n**Next step.** %s\n", e.Guide.Why, once(e.Name, e.Guide.Causes), once(e.Name, e.Guide.Next))
	}
	return b.String()
}

// TestListHasEveryOption compares the lists with the options that runs accept, which the error for an
// unknown option names.
func TestListHasEveryOption(t *testing.T) {
	env, _ := quiet()
	var listed []string
	for _, e := range slices.Concat(env.runEntries(), env.systemEntries(), env.workloadEntries(), env.faultEntries()) {
		for _, o := range e.Options {
			if listed = append(listed, o.Name); o.Doc == "" {
				t.Errorf("the option %s of %s has no description", o.Name, e.Name)
			}
		}
	}
	tests := []faultline.Test{{On: "sim"}, {On: "sim", System: "paxos"}, {On: "kubernetes"}, {Addresses: "127.0.0.1:1"}}
	for _, s := range env.Systems {
		tests = append(tests, faultline.Test{System: s.Name, Workload: map[string]string{"kafka": "log"}[s.Name]})
	}
	for _, w := range env.Workloads {
		tests = append(tests, faultline.Test{System: map[string]string{"batch": "cassandra", "durability": "redis"}[w.Name], Workload: w.Name})
	}
	for _, test := range tests {
		test.Options = map[string]string{"zzzzzzzzzzzz": "1"}
		_, err := env.Resolve(test)
		_, accepted, ok := strings.Cut(fmt.Sprint(err), `"zzzzzzzzzzzz"; expected one of `)
		if !ok {
			t.Errorf("%s %s %s: the error names no options: %v", test.On, test.System, test.Workload, err)
			continue
		}
		for name := range strings.SplitSeq(accepted, ", ") {
			if !slices.Contains(listed, name) {
				t.Errorf("%s %s %s: `faultline list` lacks the option %s", test.On, test.System, test.Workload, name)
			}
		}
	}
}
