package main

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/internal/engine/search/requests"
)

const introduction = `# What lock and cache libraries guarantee

Each row is one hunt on two cores, which other work mostly shared. "Yes" means that no point violated the guarantee. A hunt ends soon after
its first mistake; "so far" marks what it had not finished by then. A *limit* is shared by all locks or caches of that design.
A *mistake* belongs to the library together with its adapter. "Unclear" was seen in one run, but in none of its replays.
[libraries.md](../libraries.md) describes the adapters. ` + "`make libraries`" + ` writes this page.
`

// page returns a table for each kind of library, and then their mistakes.
func page(all []*library) []byte {
	b := bytes.NewBufferString(introduction)
	head := ""
	for _, l := range all {
		p := l.hunt.Program
		if p == nil {
			continue
		}
		var names, cells []string
		for _, g := range p.Guarantees {
			names, cells = append(names, g.Name), append(cells, cell(g))
		}
		if own := strings.Join(names, " | "); own != head {
			head = own
			fmt.Fprintf(b, "\n| library | %s | points | time |\n|---|%s--:|--:|\n", head, strings.Repeat("---|", len(names)))
		}
		fmt.Fprintf(b, "| %s | %s | %d of %d | %v |\n", l.Name, strings.Join(cells, " | "), p.Points.Tried, p.Points.Of, p.Took.Round(time.Second))
	}
	b.WriteString("\n## Mistakes\n\n| library | where | seen |\n|---|---|---|\n")
	for _, l := range all {
		l.writeMistakes(b)
	}
	return b.Bytes()
}

func cell(g requests.Guarantee) string {
	if g.Answer == requests.Mistake {
		return "**mistake**"
	}
	if g.Detail == requests.Partly {
		return "so far"
	}
	return string(g.Answer)
}

func (l *library) writeMistakes(b *bytes.Buffer) {
	for _, f := range l.hunt.OfRuns() {
		fmt.Fprintf(b, "| %s | random runs | %s %s |\n", l.Name, f.Anomaly, f.Evidence())
	}
	if l.hunt.Program == nil {
		return
	}
	for _, g := range l.hunt.Program.Violated() {
		if g.Answer == requests.Mistake {
			fmt.Fprintf(b, "| %s | %s | %s |\n", l.Name, g.Proof.Point, g.Proof.Evidence())
		}
	}
}
