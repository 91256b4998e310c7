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
	States          int
	Runs, Unknown   int
	Findings        []finding
}

// clashes reports whether two hunts cannot be in one series.
func (h hunt) clashes(o hunt) bool {
	return h.Commit != o.Commit || h.System == o.System && h.Version == o.Version
}

// effort returns the cells for the hunt's crash states, its runs and its unknown runs.
func (h hunt) effort() []string {
	return []string{strconv.Itoa(h.States), strconv.Itoa(h.Runs), strconv.Itoa(h.Unknown)}
}

// efficiency sums up the hunts. It returns "" if there are none.
func (r *record) efficiency() string {
	var sum hunt
	for _, h := range r.hunts {
		sum.Budget += h.Budget
		sum.States += h.States
		sum.Runs += h.Runs
		sum.Unknown += h.Unknown
	}
	if sum.Runs == 0 {
		return ""
	}
	const line = "In %.0f minutes, they tried %d crash states and %d runs. %d of these runs were unknown.\n"
	return fmt.Sprintf(line, sum.Budget.Minutes(), sum.States, sum.Runs, sum.Unknown)
}

type finding struct {
	Minutes               float64
	Anomaly, Bug, Control string
	Answer                string
	Unnamed               bool
}

// The answers of `hunt --against`.
const absent, present, undecided = "absent", "present", "undecided"

// counts reports whether a fixed release was tried, and did not show the finding.
func (f finding) counts() bool { return f.Answer == absent || f.Answer == undecided }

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
			answered := slices.Contains([]string{absent, present, undecided}, f.Answer)
			return f.Minutes <= 0 || f.Anomaly == "" || (f.Control != "") != answered
		}
		switch {
		case h.System == "" || h.Version == "" || h.Budget <= 0 || h.Commit == "":
			return nil, fmt.Errorf("%s: attempt %d: expected system, version, budget and commit", path, i+1)
		case slices.ContainsFunc(h.Findings, incomplete):
			return nil, fmt.Errorf("%s: attempt %d: each finding needs minutes and anomaly, and with a control the answer absent, present or undecided", path, i+1)
		case slices.ContainsFunc(all[:i], h.clashes):
			return nil, fmt.Errorf("%s: attempt %d: the series must have one commit, and one attempt for each release", path, i+1)
		}
	}
	return all, nil
}

// blind returns the outcome of the hunt of a scenario's release, or "", and its finding of the bug.
func (r *record) blind(b bug) (outcome string, _ finding) {
	t := b.scenario.Test
	i := slices.IndexFunc(r.hunts, func(h hunt) bool { return h.System == t.System && h.Version == t.Version })
	if i < 0 {
		return "", finding{}
	}
	for _, f := range r.hunts[i].Findings {
		if f.Bug == b.id && f.counts() {
			return fmt.Sprintf("%.1f", f.Minutes), f
		} else if f.Bug == b.id {
			return fmt.Sprintf("%.1f (unconfirmed)", f.Minutes), f
		}
	}
	return fmt.Sprintf("not in %.3g", r.hunts[i].Budget.Minutes()), finding{}
}
