package main

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"
)

// pageHead is the beginning of docs/bugs.md, which lists all bugs with their latest measurements.
const pageHead = `# The bug catalogue

Each bug is an option of a bundled store (` + "`--bug NAME`" + `) that breaks one rule of its protocol. The
harness must find each one by an expected anomaly or by a violated invariant of the protocol.
Without a bug it must find nothing.

- *simulator*: the number of simulated runs of 10 s until the bug was found (` + "`--on sim --seeds`" + `,
  median of five starting points), the wall time, and the anomalies found. ` + "`make bugs`" + ` measures it.
- *local*: the time until real processes showed the bug (` + "`--on local`" + `, runs of 10 s, at most a
  minute), and the anomalies found. ` + "`make bugs-local`" + ` measures it. Some bugs need a power failure, a
  network that duplicates frames, or more than a minute.

Both commands write this page; the descriptions come from ` + "`faultline list bugs`" + `.
`

// mistakesHead is the heading of the last section of docs/bugs.md, which `make mistakes` writes.
const mistakesHead = "\n## Mistakes that nobody planted for the simulator\n"

const mistakesIntro = `
The authors of these catalogues knew the stores' code and the papers, but neither the simulator nor
its faults, nor each other's work. Each mistake changes a few lines. ` + "`make mistakes`" + ` applies one at
a time and runs up to 2,000 seeds with the default settings:
` + "`faultline run --on sim --system SYSTEM --seeds 1..2000`" + `. A mistake also counts as found if it
violates an [invariant](failure-model.md) before a client gets a wrong answer.

The search was improved with the first catalogue in view. It then found 31 of the 36 mistakes in the
second one, and was improved again. So only the third catalogue is an unbiased test. Later, two cheaper
choices of settings were compared on all three catalogues. They found 36 and 37 mistakes of the third,
and the second choice was kept. Several authors thought of the same mistakes.
`

// writeMistakes replaces the section of the page that begins with mistakesHead.
func writeMistakes(path, text string) error {
	old, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	head, _, _ := strings.Cut(string(old), mistakesHead)
	return os.WriteFile(path, []byte(head+mistakesHead+mistakesIntro+text), 0o644) //nolint:gosec // for everyone to read
}

// cells contains the measurements of one bug as they appear in the table.
type cells struct{ sim, local string }

// render returns the content of docs/bugs.md.
func render(bugs []bug, measured map[string]cells) string {
	var b strings.Builder
	b.WriteString(pageHead)
	system := ""
	for _, x := range bugs {
		if x.System != system {
			system = x.System
			fmt.Fprintf(&b, "\n## %s\n\n| bug | what is wrong | the rule it breaks | workload | simulator | local |\n|---|---|---|---|---|---|\n", system)
		}
		m := measured[x.String()]
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s | %s | %s |\n", x.Name, x.Doc, x.Rule, x.Workload, m.sim, m.local)
	}
	return b.String()
}

// readPage returns the measurements in an existing page. If the file does not exist, it returns an
// empty map.
func readPage(path string) (map[string]cells, error) {
	measured := map[string]cells{}
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return measured, nil
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	system := ""
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		if name, ok := strings.CutPrefix(lines.Text(), "## "); ok {
			system = name
		}
		c := strings.Split(strings.Trim(lines.Text(), "| "), " | ")
		if len(c) >= 5 && strings.HasPrefix(c[0], "`") {
			c = append(c, "") // the last cell may be empty
			measured[system+"/"+strings.Trim(c[0], "`")] = cells{sim: c[4], local: c[5]}
		}
	}
	return measured, lines.Err()
}

// writePage writes the page with new measurements. Measurements of other bugs stay the same.
func writePage(o options, scores map[string]score) error {
	bugs, err := catalogue()
	if err != nil {
		return err
	}
	measured, err := readPage(o.page)
	if err != nil {
		return err
	}
	for name, s := range scores {
		m := measured[name]
		if o.local {
			m.local = s.localCell()
		} else {
			m.sim = s.simCell()
		}
		measured[name] = m
	}
	old, err := os.ReadFile(o.page)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	text := render(bugs, measured)
	if _, rest, ok := strings.Cut(string(old), mistakesHead); ok {
		text += mistakesHead + rest
	}
	return os.WriteFile(o.page, []byte(text), 0o644) //nolint:gosec // for everyone to read
}

func (s score) simCell() string {
	if !s.found {
		return "not found"
	}
	return fmt.Sprintf("%d in %.1f s: %s", s.seeds, s.wall.Seconds(), strings.Join(s.anomalies, ", "))
}

func (s score) localCell() string {
	if !s.found {
		return "–"
	}
	return fmt.Sprintf("%v: %s", s.wall.Round(time.Second), strings.Join(s.anomalies, ", "))
}
