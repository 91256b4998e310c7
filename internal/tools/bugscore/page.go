package main

import (
	"bytes"
	_ "embed" // the templates
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"text/template"

	"github.com/faultline-dev/faultline/all"
	"github.com/faultline-dev/faultline/clients"
)

// scoresFile holds the latest measurements. Each mode of bugscore replaces only its own.
const scoresFile = "internal/tools/bugscore/scores.json"

// tablesFile shows the same measurements as tables, with a row for each bug.
const tablesFile = "internal/tools/bugscore/scores.md"

// pageTemplate is the template of docs/scores/bugs.md.
//
//go:embed page.md.tmpl
var pageTemplate string

// tablesTemplate is the template of tablesFile.
//
//go:embed scores.md.tmpl
var tablesTemplate string

// scores maps names such as sim/raft/stale-read to their measurements.
type scores map[string]score

func readScores() (known scores, err error) {
	b, err := os.ReadFile(scoresFile)
	if err == nil {
		err = json.Unmarshal(b, &known)
	}
	return known, err
}

// cell returns a measurement and its anomalies as two cells of a table, which are empty if there is none.
func (known scores) cell(mode, group, name string) string {
	s, measured := known[mode+"/"+group+"/"+name]
	anomalies := strings.Join(s.Anomalies, ", ")
	switch {
	case !measured:
		return " | "
	case !s.Found:
		return "– | "
	case mode == "local":
		return "found | " + anomalies
	}
	return fmt.Sprintf("%d | %s", s.Runs, anomalies)
}

// tally sums up the measurements of some planted bugs.
type tally struct {
	Tried, Found int
	// MostRuns is the highest number of runs that a found bug has needed.
	MostRuns int
}

// planted sums up the measurements of the bugs in the mode "sim" or "local".
func (known scores) planted(mode string, bugs []clients.Bug) (t tally) {
	for _, b := range bugs {
		s, measured := known[mode+"/"+b.System+"/"+b.Name]
		if measured {
			t.Tried++
		}
		if s.Found {
			t.Found++
			t.MostRuns = max(t.MostRuns, s.Runs)
		}
	}
	return t
}

// found returns how many mistakes of a catalogue were found.
func (known scores) found(c catalogue) (n int) {
	for _, m := range c.Mistakes {
		if known["mistakes/"+c.Name+"/"+m.Name].Found {
			n++
		}
	}
	return n
}

// Ways in which a mistake was found.
const (
	byClients   = "clients"   // a checker found an anomaly in the history or in the nodes' recovery
	byProbes    = "probes"    // only the simulator's own clients got a wrong answer or none
	byInvariant = "invariant" // only an invariant on the nodes' inner state was violated
)

// way returns how a mistake was found, or "" if it was not.
func (s score) way() string {
	inner := []string{"election-safety", "log-matching", "leader-completeness", "state-machine-safety", "durability", "unsafe-lease", "unconfirmed-reply"}
	way := ""
	for _, a := range s.Anomalies {
		switch {
		case a == "wrong-result" || a == "liveness":
			way = byProbes
		case !slices.Contains(inner, a):
			return byClients
		case way == "":
			way = byInvariant
		}
	}
	return way
}

// foundBy returns how many mistakes of a catalogue were found in this way.
func (known scores) foundBy(way string, c catalogue) (n int) {
	for _, m := range c.Mistakes {
		if known["mistakes/"+c.Name+"/"+m.Name].way() == way {
			n++
		}
	}
	return n
}

// render fills pageTemplate or tablesTemplate with the measurements.
func (known scores) render(text string) ([]byte, error) {
	catalogues, err := readCatalogues()
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	funcs := template.FuncMap{"cell": known.cell, "planted": known.planted, "found": known.found, "foundBy": known.foundBy}
	t := template.Must(template.New("page").Funcs(funcs).Parse(text))
	err = t.Execute(&b, map[string]any{"Systems": all.Lab().Systems, "Catalogues": catalogues})
	return b.Bytes(), err
}

// writePages writes the summary to path, and the tables to tablesFile.
func (known scores) writePages(path string) error {
	for file, text := range map[string]string{path: pageTemplate, tablesFile: tablesTemplate} {
		page, err := known.render(text)
		if err != nil {
			return err
		}
		if err := os.WriteFile(file, page, 0o644); err != nil { //nolint:gosec // for everyone to read
			return err
		}
	}
	return nil
}

// save adds new measurements to scoresFile, and writes the summary to path and the tables to tablesFile.
func save(path string, measured scores) error {
	known, err := readScores()
	if err != nil {
		return err
	}
	maps.Copy(known, measured)
	data, err := json.Marshal(known)
	if err != nil {
		return err
	}
	data = append(bytes.ReplaceAll(data, []byte("},"), []byte("},\n")), '\n')         // one line for each
	return errors.Join(os.WriteFile(scoresFile, data, 0o644), known.writePages(path)) //nolint:gosec // for everyone to read
}
