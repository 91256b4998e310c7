package main

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/suites"
)

// knownGroup begins the names of the suites with documented and published anomalies.
const knownGroup = "known-results/"

// knownResult is the latest measurement of a case in one of these suites.
type knownResult struct {
	Case string `json:"case"`
	// Met of the Of runs had the expected result.
	Met int `json:"met"`
	Of  int `json:"of"`
	// Anomalies counts the runs that showed each anomaly.
	Anomalies map[string]int `json:"anomalies,omitempty"`
}

// knownCases returns the cases of all these suites.
func knownCases(root string) (all []suites.Case, _ error) {
	paths, err := filepath.Glob(filepath.Join(root, "internal", "suites", knownGroup, "*.yaml"))
	if err != nil {
		return nil, err
	}
	for _, path := range paths {
		s, err := suites.Open(path)
		if err != nil {
			return nil, err
		}
		all = append(all, s.Cases...)
	}
	return all, nil
}

// addKnown replaces the result of each case whose runs the report has completed.
func (r *record) addKnown(report suites.Report) {
	for _, c := range report.Cases {
		unperformed := func(o suites.RunReport) bool { return !performed(o) }
		if len(c.Runs) < c.Of || slices.ContainsFunc(c.Runs, unperformed) {
			continue
		}
		result := knownResult{Case: c.Name, Met: c.Met, Of: c.Of, Anomalies: map[string]int{}}
		for _, o := range c.Runs {
			for name := range o.Anomalies {
				result.Anomalies[name]++
			}
		}
		r.known = slices.DeleteFunc(r.known, func(old knownResult) bool { return old.Case == c.Name })
		r.known = append(r.known, result)
	}
}

func (r *record) resultOf(c suites.Case) (_ knownResult, measured bool) {
	i := slices.IndexFunc(r.known, func(k knownResult) bool { return k.Case == c.Name })
	if i < 0 {
		return knownResult{}, false
	}
	return r.known[i], true
}

// writeKnown writes the results of the cases that still exist, in the order of their suites.
func (r *record) writeKnown(w io.Writer) error {
	for _, c := range r.knownCases {
		if result, measured := r.resultOf(c); measured {
			if err := json.NewEncoder(w).Encode(result); err != nil {
				return err
			}
		}
	}
	return nil
}

const knownText = `
## Documented and published anomalies

[These suites](../../internal/suites/known-results) reproduce anomalies that a system documents, or that others have published, such as the lost updates of MariaDB's repeatable read.
Other cases show that a safer setting or a fixed release has no such anomaly. Faultline cannot test the anomalies of Cassandra during changes of its membership.

Of their %d cases, %d were measured, and %d of those had the expected result in every run. [The full table](../../` + tablesFile + `) has each case.
` + "`faultline suite known-results/etcd`" + ` runs one suite. Use an idle machine, since bugs that depend on timing do not show on a busy one.
`

// knownSection returns the section that sums up the results of these suites.
func (r *record) knownSection() string {
	if len(r.knownCases) == 0 {
		return ""
	}
	var measured, always int
	for _, c := range r.knownCases {
		result, isMeasured := r.resultOf(c)
		if !isMeasured {
			continue
		}
		measured++
		if result.Met == result.Of {
			always++
		}
	}
	return fmt.Sprintf(knownText, len(r.knownCases), measured, always)
}

const knownHead = `
## Documented and published anomalies

` + "`make known-results`" + ` measures this table.

| case | expected verdict | runs as expected | anomalies, with the number of runs that showed each |
|---|---|--:|---|
`

// knownTable returns a row for each case.
func (r *record) knownTable() string {
	var b strings.Builder
	b.WriteString(knownHead)
	for _, c := range r.knownCases {
		verdict, _, _ := strings.Cut(c.Expect.String(), " with ")
		result, measured := r.resultOf(c)
		if !measured {
			row(&b, c.Name, verdict, "not measured", "")
			continue
		}
		var found []string
		for _, name := range slices.Sorted(maps.Keys(result.Anomalies)) {
			found = append(found, fmt.Sprintf("`%s` %d", name, result.Anomalies[name]))
		}
		if found == nil {
			found = []string{"none"}
		}
		row(&b, c.Name, verdict, fmt.Sprintf("%d of %d", result.Met, result.Of), strings.Join(found, ", "))
	}
	return b.String()
}
