package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

const (
	// shownRounds is how many rounds a reader sees at first. A shrunk run has no more.
	shownRounds = 7
	// pageRounds is the most rounds that a page has besides them.
	pageRounds = 1000
)

// A roundRow describes one round.
type roundRow struct {
	No          int
	Start, Text string
	Nodes       []roundCell
	Differ      bool
}

// A roundCell says what a node was in a round: "leader", "connected" or "away".
type roundCell struct{ Node, State string }

// roundTables has the rounds up to the worst anomaly, and all rounds if there are more.
type roundTables struct {
	Summary    string
	Shown, All []roundRow
}

// newRoundTables returns nil for a run without rounds.
func newRoundTables(r rundir.Results) *roundTables {
	if len(r.Rounds) == 0 {
		return nil
	}
	t := &roundTables{Summary: roundCounts(r)}
	end, shown := 1, verdict.LeadAnomaly(r).Time
	for i, round := range r.Rounds {
		t.All = append(t.All, newRoundRow(i+1, round))
		if shown == 0 || round.Start <= shown {
			end = i + 1
		}
	}
	if len(t.All) <= shownRounds {
		t.Shown, t.All = t.All, nil
		return t
	}
	t.Shown, t.All = t.All[max(0, end-shownRounds):end], t.All[:min(len(t.All), pageRounds)]
	return t
}

// roundCounts returns a sentence on the rounds of a run, or "" if it has none.
func roundCounts(r rundir.Results) string {
	if len(r.Rounds) == 0 {
		return ""
	}
	rounds := phrase.Plural(len(r.Rounds), "round")
	if !slices.ContainsFunc(r.Rounds, func(round rundir.Round) bool { return round.Leader != "" }) {
		return rounds + ", in which no leader was seen."
	}
	return fmt.Sprintf("%s, with %s of the leader.", rounds, phrase.Plural(rundir.LeaderChanges(r.Rounds), "change"))
}

func newRoundRow(number int, r rundir.Round) roundRow {
	row := roundRow{No: number, Start: clock(r.Start), Text: roundWords(r), Differ: r.Differ}
	for _, node := range slices.Sorted(slices.Values(slices.Concat(r.Connected, r.Away))) {
		cell := roundCell{node, "connected"}
		if node == r.Leader {
			cell.State = "leader"
		} else if slices.Contains(r.Away, node) {
			cell.State = "away"
		}
		row.Nodes = append(row.Nodes, cell)
	}
	return row
}

// roundWords says what has happened in a round.
func roundWords(r rundir.Round) string {
	sentences := slices.Clone(r.Events)
	if r.Leader != "" {
		sentences = append(sentences, r.Leader+" leads.")
	}
	for _, c := range r.CatchUps {
		sentences = append(sentences, c.Node+" "+cmp.Or(c.Did, "catches up ("+c.Path+")")+".")
	}
	if r.Writes > 0 {
		sentences = append(sentences, "Clients complete "+phrase.Plural(r.Writes, "write")+".")
	}
	if r.Differ {
		sentences = append(sentences, "The connected nodes keep returning different data.")
	}
	return plain.Clean(strings.Join(sentences, " "))
}

// roundsSection has the rounds that led to the worst anomaly, or else the last ones.
func roundsSection(r rundir.Results) render.Section {
	var list render.Table
	if tables := newRoundTables(r); tables != nil {
		list.Head = []string{"round", "what happened"}
		for _, row := range tables.Shown {
			list.Rows = append(list.Rows, render.Cells(strconv.Itoa(row.No), row.Text))
		}
	}
	return render.Section{Title: "rounds", Body: render.Document{list}}
}
