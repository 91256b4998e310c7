package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"time"

	"go.yaml.in/yaml/v3"
)

// hunt is one attempt of the blind search. hunts.yaml describes the fields.
type hunt struct {
	System, Version string
	Seed            uint64
	Budget          time.Duration
	Commit          string
	Runs, Unknown   int
	Working         float64
	Shared, Series  bool
	Findings        []finding
}

// clashes reports whether two hunts are both in the series, although only one of them can be.
func (h hunt) clashes(o hunt) bool {
	return h.Series && o.Series && (h.Commit != o.Commit || h.System == o.System && h.Version == o.Version)
}

// effort returns the cells for the hunt's runs, its unknown runs and its share of working time.
func (h hunt) effort() []string {
	if h.Runs == 0 {
		return []string{"–", "–", "–"}
	}
	return []string{strconv.Itoa(h.Runs), strconv.Itoa(h.Unknown), fmt.Sprintf("%.0f %%", 100*h.Working)}
}

// efficiency sums up the hunts that had the machine to themselves. It returns "" if there are none.
func (r *record) efficiency() string {
	var runs, unknown int
	var minutes, worked float64
	for _, h := range r.hunts {
		if h.Runs > 0 && !h.Shared {
			runs, unknown = runs+h.Runs, unknown+h.Unknown
			minutes, worked = minutes+h.Budget.Minutes(), worked+h.Working*h.Budget.Minutes()
		}
	}
	if runs == 0 {
		return ""
	}
	return fmt.Sprintf("- **Efficiency:** in %.0f minutes of searches that had two cores to themselves, clients worked for %.0f %% of the time, and %d of %d runs were unknown.\n",
		minutes, 100*worked/minutes, unknown, runs)
}

type finding struct {
	Minutes               float64
	Anomaly, Bug, Control string
	Showed                *bool
}

// counts reports whether a fixed release was tried, and did not show the finding.
func (f finding) counts() bool { return f.Showed != nil && !*f.Showed }

func readHunts(path string) (all []hunt, _ error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	d := yaml.NewDecoder(f)
	d.KnownFields(true)
	if err := d.Decode(&all); err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	for i, h := range all {
		incomplete := func(f finding) bool {
			return f.Minutes <= 0 || f.Anomaly == "" || (f.Control == "") != (f.Showed == nil)
		}
		switch {
		case h.System == "" || h.Version == "" || h.Budget <= 0 || h.Commit == "":
			return nil, fmt.Errorf("%s: attempt %d: expected system, version, budget and commit", path, i+1)
		case slices.ContainsFunc(h.Findings, incomplete):
			return nil, fmt.Errorf("%s: attempt %d: each finding needs minutes and anomaly, and both or none of control and showed", path, i+1)
		case slices.ContainsFunc(all[:i], h.clashes):
			return nil, fmt.Errorf("%s: attempt %d: the series must have one commit, and one attempt for each release", path, i+1)
		}
	}
	return all, nil
}

// blind returns the outcome of each hunt of the scenario's release, either in the series or outside it, and
// whether one of them counts.
func (r *record) blind(b bug, series bool) (outcomes []string, found bool) {
	for _, h := range r.hunts {
		if h.Series != series || h.System != b.scenario.Test.System || h.Version != b.scenario.Test.Version {
			continue
		}
		switch i := slices.IndexFunc(h.Findings, func(f finding) bool { return f.Bug == b.id }); {
		case i < 0:
			outcomes = append(outcomes, fmt.Sprintf("not in %.3g", h.Budget.Minutes()))
		case h.Findings[i].counts():
			outcomes, found = append(outcomes, fmt.Sprintf("%.1f", h.Findings[i].Minutes)), true
		default:
			outcomes = append(outcomes, fmt.Sprintf("%.1f (unconfirmed)", h.Findings[i].Minutes))
		}
	}
	return outcomes, found
}
