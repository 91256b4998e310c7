package main

import (
	"bytes"
	_ "embed" // the page's template
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"text/template"

	"github.com/faultline-dev/faultline/all"
)

// scoresFile holds the latest measurements. Each mode of bugscore replaces only its own.
const scoresFile = "internal/tools/bugscore/scores.json"

//go:embed page.md.tmpl
var pageTemplate string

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

// page returns the content of docs/scores/bugs.md.
func (known scores) page() ([]byte, error) {
	catalogues, err := readCatalogues()
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	t := template.Must(template.New("page").Funcs(template.FuncMap{"cell": known.cell, "found": known.found, "foundBy": known.foundBy}).Parse(pageTemplate))
	err = t.Execute(&b, map[string]any{"Systems": all.Lab().Systems, "Catalogues": catalogues})
	return b.Bytes(), err
}

// save adds new measurements to scoresFile, and writes the page to path.
func save(path string, measured scores) error {
	known, err := readScores()
	if err != nil {
		return err
	}
	maps.Copy(known, measured)
	data, err := json.Marshal(known)
	page, failed := known.page()
	if err := errors.Join(err, failed); err != nil {
		return err
	}
	data = append(bytes.ReplaceAll(data, []byte("},"), []byte("},\n")), '\n')                  // one line for each
	return errors.Join(os.WriteFile(scoresFile, data, 0o644), os.WriteFile(path, page, 0o644)) //nolint:gosec // for everyone to read
}
