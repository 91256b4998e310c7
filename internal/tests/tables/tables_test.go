// Package tables_test keeps the tables in the guides equal to the figures that suites have stored in
// docs/scores. `make docs` rewrites them.
//
// A page asks for a table with a comment, and the table lasts until the comment "end of table":
//
//	<!-- table: locks; rows: etcd, mutex | Redis, Sentinel; columns: holder paused -->
//
// Without rows or columns, it gets all of them. "without" names columns to leave out.
package tables_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the tables in the pages")

const root = "../../.."

// A table has its headings in the first row, and the names of its rows in the first column.
type table [][]string

// firstTable returns the first table of a Markdown text.
func firstTable(text string) (rows table) {
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		switch {
		case strings.HasPrefix(line, "|---"):
		case strings.HasPrefix(line, "| "):
			rows = append(rows, strings.Split(strings.Trim(line, "| "), " | "))
		case rows != nil:
			return rows
		}
	}
	return rows
}

func (t table) rowNames() (names []string) {
	for _, row := range t[1:] {
		names = append(names, row[0])
	}
	return names
}

func (t table) cell(row, column string) (string, error) {
	i, k := slices.Index(t.rowNames(), row), slices.Index(t[0], column)
	if i < 0 || k < 0 {
		return "", fmt.Errorf("the stored figures have no cell for the row %q and the column %q", row, column)
	}
	return t[i+1][k], nil
}

func (t table) markdown(rows, columns []string) (string, error) {
	columns = slices.Concat(t[0][:1], columns)
	text := "| " + strings.Join(columns, " | ") + " |\n" + strings.Repeat("|---", len(columns)) + "|\n"
	for _, row := range rows {
		var cells []string
		for _, column := range columns {
			cell, err := t.cell(row, column)
			if err != nil {
				return "", err
			}
			cells = append(cells, cell)
		}
		text += "| " + strings.Join(cells, " | ") + " |\n"
	}
	return text, nil
}

func read(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func scoresOf(suite string) string { return filepath.Join(root, "docs", "scores", suite+".md") }

// generate returns the table that a comment asks for, with a sentence on the releases and the machine.
func generate(t *testing.T, page, request string) string {
	t.Helper()
	parts := strings.Split(request, "; ")
	scores := read(t, scoresOf(parts[0]))
	stored := firstTable(scores)
	chosen := map[string][]string{"rows": stored.rowNames(), "columns": stored[0][1:], "without": {}}
	for _, part := range parts[1:] {
		field, names, _ := strings.Cut(part, ": ")
		if chosen[field] == nil {
			t.Fatalf("%s: expected rows, columns or without, found %q", page, field)
		}
		chosen[field] = strings.Split(names, " | ")
	}
	columns := slices.DeleteFunc(slices.Clone(chosen["columns"]), func(name string) bool { return slices.Contains(chosen["without"], name) })
	text, err := stored.markdown(chosen["rows"], columns)
	if err != nil {
		t.Fatalf("%s: %v", page, err)
	}
	releases := regexp.MustCompile(`(?m)^Tested with (.+)\.$`).FindStringSubmatch(scores)
	machine := regexp.MustCompile(`(?m)^The runs had (\d+) cores of this processor: (.+)\.$`).FindStringSubmatch(scores)
	link, err := filepath.Rel(filepath.Dir(page), scoresOf(parts[0]))
	if releases == nil || machine == nil || err != nil {
		t.Fatalf("%s must name its releases and its machine; run make %s", scoresOf(parts[0]), parts[0])
	}
	return fmt.Sprintf("%s\n[Measured](%s) with %s, on %s cores (%s).\n", text, link, releases[1], machine[1], machine[2])
}

func TestPagesHaveTheStoredFigures(t *testing.T) {
	block := regexp.MustCompile(`(?s)<!-- table: ([^\n]+) -->\n.*?<!-- end of table -->`)
	for name, tables := range map[string]int{"docs/comparing-locks-and-caches.md": 1} {
		page := filepath.Join(root, name)
		text := read(t, page)
		if found := len(block.FindAllString(text, -1)); found != tables {
			t.Errorf("%s has %d generated tables, want %d", name, found, tables)
		}
		want := block.ReplaceAllStringFunc(text, func(old string) string {
			request := block.FindStringSubmatch(old)[1]
			return "<!-- table: " + request + " -->\n" + generate(t, page, request) + "<!-- end of table -->"
		})
		if want == text {
			continue
		}
		if !*update {
			t.Errorf("a table in %s differs from docs/scores; run make docs", name)
		} else if err := os.WriteFile(page, []byte(want), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// An expected cell may list several answers, as in "safe or late expiry". Its file then says why.
func TestStoredFiguresGiveTheExpectedAnswers(t *testing.T) {
	for _, suite := range []string{"locks", "caches"} {
		expected := firstTable(read(t, filepath.Join("testdata", suite+".md")))
		stored := firstTable(read(t, scoresOf(suite)))
		if !slices.Equal(stored.rowNames(), expected.rowNames()) {
			t.Fatalf("%s has the rows %q, want %q", suite, stored.rowNames(), expected.rowNames())
		}
		for _, row := range expected[1:] {
			for i, answers := range row[1:] {
				column := expected[0][i+1]
				got, err := stored.cell(row[0], column)
				usual, _, _ := strings.Cut(got, " (") // the variants follow
				begins := func(answer string) bool { return strings.HasPrefix(usual+",", answer+",") }
				if err != nil || !slices.ContainsFunc(strings.Split(answers, " or "), begins) {
					t.Errorf("%s, %s: got %q, want %q; %v", row[0], column, got, answers, err)
				}
			}
		}
	}
}

// Longer timers delay a fail-over, but it loses the same writes. So such a cell means that a schedule has missed its moment.
func TestDefaultTimersMakeNoFailOverOfSentinelSafe(t *testing.T) {
	for suite, rows := range map[string][]string{"locks": {"Redis, Sentinel", "Redis, Sentinel, fenced"}, "caches": {"Redis, Sentinel"}} {
		stored := firstTable(read(t, scoresOf(suite)))
		for _, row := range rows {
			got, err := stored.cell(row, "one server lost")
			if err != nil || !strings.Contains(got, "default timers") || strings.Contains(got, "safe") {
				t.Errorf("%s, %s: got %q, want damage with default timers too; %v", suite, row, got, err)
			}
		}
	}
}
