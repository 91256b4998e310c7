package command

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline"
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

// tableRow returns a row of a table in Markdown. It keeps a text from ending its cell, or from being read as HTML.
func tableRow(cells ...string) string {
	escape := strings.NewReplacer("|", `\|`, "<", "&lt;", "\n", " ")
	for i, cell := range cells {
		cells[i] = escape.Replace(cell)
	}
	return "| " + strings.Join(cells, " | ") + " |\n"
}

// markdownTable returns a table in Markdown, or "" if it has no rows.
func markdownTable(rows []string, columns ...string) string {
	if len(rows) == 0 {
		return ""
	}
	return "\n" + tableRow(columns...) + strings.Repeat("|---", len(columns)) + "|\n" + strings.Join(rows, "")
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
