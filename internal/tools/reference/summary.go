package main

import (
	"fmt"
	"os"
	"strconv"
	"strings"
)

const summaryPage = `# What a run can miss

A wrong answer does not always contradict the other answers in a history, so a run can miss it. To measure how often that happens,
` + "`make sensitivity`" + ` plants one bug at a time in a store that is otherwise correct, and writes this page.

It tests %d combinations of a workload and a bug, in %d runs each. A run has 3 nodes and 10 clients, and lasts 10 s. It has 50 to 400 operations
per second, 1 to 10 keys and up to 3 kinds of faults. At each opportunity, the bug occurs with a probability from 0.002 to 0.6.

| wrong answers in a run | runs | runs that reported the bug |
|---|--:|--:|
%s
A run has reported the bug if it names the expected anomaly, and no anomaly that the bug does not explain.
Of all runs in the table, %d reported no anomaly at all.

The measurement fails if a bug is reported in less than %.0f %% of the runs in the last row. If a lock never becomes free or a session never expires,
a run can prove that only by ending with a time without faults. So for these bugs, this rule leaves out runs with an unknown verdict.

[The full table](../../internal/tools/reference/sensitivity.md) has the figures of each workload and bug.
`

// totals adds up the rows of the table.
type totals struct {
	rows int
	// runs and reported have one count for each of columns().
	runs, reported []int
	missed         int
}

// add adds a row that measure has written.
func (t *totals) add(row string) error {
	cells := strings.Split(strings.Trim(row, "| \n"), " | ")
	last := len(cells) - 1
	if last < len(t.runs) {
		return fmt.Errorf("found only %d cells", len(cells))
	}
	for i, share := range cells[last-len(t.runs) : last] {
		if share == noRun {
			continue
		}
		var reported, runs int
		if _, err := fmt.Sscanf(share, "%d/%d", &reported, &runs); err != nil {
			return err
		}
		t.reported[i] += reported
		t.runs[i] += runs
	}
	missed, err := strconv.Atoi(cells[last])
	t.missed += missed
	t.rows++
	return err
}

// summarize returns the manual's page for a table with the given number of runs in each row.
// It reads the table's text, because a partial measurement knows the other rows only from there.
func summarize(table string, seeds int) (string, error) {
	t := totals{runs: make([]int, len(columns())), reported: make([]int, len(columns()))}
	_, rows, _ := strings.Cut(table, tableRule)
	for row := range strings.Lines(rows) {
		if err := t.add(row); err != nil {
			return "", fmt.Errorf("cannot read the row %q of the table: %w", row, err)
		}
	}
	var sums strings.Builder
	for i, c := range columns() {
		fmt.Fprintf(&sums, "| %s | %d | %d |\n", c.title, t.runs[i], t.reported[i])
	}
	return fmt.Sprintf(summaryPage, t.rows, seeds, sums.String(), t.missed, 100*foundShare), nil
}

func writeSummary(path, table string, seeds int) error {
	page, err := summarize(table, seeds)
	if err != nil {
		return err
	}
	return os.WriteFile(path, []byte(page), 0o644) //nolint:gosec // documentation
}
