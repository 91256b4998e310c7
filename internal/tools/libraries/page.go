package main

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/faultline-dev/faultline/internal/engine/search/requests"
	"github.com/faultline-dev/faultline/internal/verdict"
)

const introduction = `# In which situations lock and cache libraries are safe

Each row is one hunt. A bug belongs to the library together with its adapter.
docs/own-lock-or-cache.md explains the answers.
`

// page returns a table for each kind of library, and then their bugs.
func page(all []*library) []byte {
	b := bytes.NewBufferString(introduction)
	head := ""
	for _, l := range all {
		if l.hunt.Program == nil {
			continue
		}
		var situations, answers []string
		for _, row := range l.hunt.Conclusion.Rows {
			if row.Table == requests.Situations {
				situations = append(situations, row.Name)
				answers = append(answers, cell(row.Answer))
			}
		}
		ownHead := strings.Join(situations, " | ")
		if ownHead != head {
			head = ownHead
			rule := strings.Repeat("---|", len(situations))
			fmt.Fprintf(b, "\n| library | %s | single faults tried |\n|---|%s--:|\n", head, rule)
		}
		faults := l.hunt.Program.Points
		fmt.Fprintf(b, "| %s | %s | %d of %d |\n", l.Name, strings.Join(answers, " | "), faults.Tried, faults.Of)
	}
	b.WriteString("\n## Bugs\n\n| library | anomaly | where | replays that showed it |\n|---|---|---|--:|\n")
	for _, l := range all {
		l.writeBugs(b)
	}
	return b.Bytes()
}

func cell(a verdict.Answer) string {
	if a == verdict.Bug {
		return "**bug**"
	}
	return string(a)
}

func (l *library) writeBugs(b *bytes.Buffer) {
	for _, f := range l.hunt.Findings {
		where := "a random run"
		if f.Scenario != nil {
			where = f.Scenario.Text
		}
		fmt.Fprintf(b, "| %s | `%s` | %s | %d of %d |\n", l.Name, f.Anomaly, where, f.Replays.Shown, f.Replays.Tries)
	}
}
