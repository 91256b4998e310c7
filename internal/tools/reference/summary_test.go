package main

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write docs/scores/sensitivity.md again from the stored table")

func TestTheSummaryIsCurrent(t *testing.T) {
	const (
		path  = "../../../docs/scores/sensitivity.md"
		seeds = 20 // as in `make sensitivity`
	)
	table, err := os.ReadFile("sensitivity.md")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(string(table), fmt.Sprintf(head, seeds)) {
		t.Errorf("sensitivity.md does not begin with the text that -table writes for %d seeds", seeds)
	}
	if *update {
		if err := writeSummary(path, string(table), seeds); err != nil {
			t.Fatal(err)
		}
	}
	want, err := summarize(string(table), seeds)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("docs/scores/sensitivity.md is outdated: run this test with -update (%v)", err)
	}
}

func TestTheSummaryAddsUpTheRows(t *testing.T) {
	const rows = "| set | p | a | `lost` | 1/2 | – | 3/3 | 4/5 | 1 |\n| set | p | b | `lost` | 2/4 | – | – | 6/6 | 2 |\n"
	page, err := summarize(tableRule+rows, 10)
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{"2 combinations", "in 10 runs", "| 1 | 6 | 3 |", "| 2–4 | 0 | 0 |", "| 10 and more | 11 | 10 |", "3 reported no anomaly"} {
		if !strings.Contains(page, part) {
			t.Errorf("the summary lacks %q:\n%s", part, page)
		}
	}
	for _, bad := range []string{"| set | 1 |\n", strings.Replace(rows, "1/2", "half", 1), strings.Replace(rows, "| 1 |", "| one |", 1)} {
		if _, err := summarize(tableRule+bad, 10); err == nil {
			t.Errorf("got no error for %q", bad)
		}
	}
}
