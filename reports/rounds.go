package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/phrase"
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

// roundTable has a column for each node, which says whether that was the leader, connected or away.
func roundTable(rounds []rundir.Round, first int) render.Table {
	t := render.Table{Head: []string{"round", "what happened", "from"}, Class: "rounds"}
	for i, r := range rounds {
		nodes := slices.Sorted(slices.Values(slices.Concat(r.Connected, r.Away)))
		if i == 0 {
			t.Head = append(t.Head, nodes...)
		}
		row := render.Cells(strconv.Itoa(first+i+1), roundWords(r), clock(r.Start))
		if r.Differ {
			row[1].Tone = render.Bad
		}
		for _, node := range nodes {
			cell := render.Cell{Text: "connected"}
			if node == r.Leader {
				cell = render.Cell{Text: "leader", Tone: render.Good}
			} else if slices.Contains(r.Away, node) {
				cell = render.Cell{Text: "away", Tone: render.Soft}
			}
			row = append(row, cell)
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// lastRounds has the rounds that led to the worst anomaly, or else the last ones.
func lastRounds(r rundir.Results) render.Table {
	end, shown := len(r.Rounds), verdict.LeadAnomaly(r).Time
	for end > shownRounds && shown > 0 && r.Rounds[end-1].Start > shown {
		end--
	}
	first := max(0, end-shownRounds)
	return roundTable(r.Rounds[first:end], first)
}

func roundsSection(r rundir.Results) render.Section {
	return render.Section{Title: "rounds", Body: shortened(lastRounds(r), 2)}
}

// roundsOnPage returns nil for a run without rounds.
func roundsOnPage(r rundir.Results) render.Document {
	if len(r.Rounds) == 0 {
		return nil
	}
	const meaning = " A round changes who is connected, waits until those nodes serve, and compares them. Nodes catch up from the round's leader."
	d := render.Document{render.Paragraph(roundCounts(r) + meaning), lastRounds(r)}
	if n := min(len(r.Rounds), pageRounds); n > shownRounds {
		d = append(d, folded("Rounds 1 to "+strconv.Itoa(n), roundTable(r.Rounds[:n], 0)))
	}
	return d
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
	return strings.Join(sentences, " ")
}
