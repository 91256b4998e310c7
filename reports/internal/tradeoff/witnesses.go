package tradeoff

import (
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// Witness returns the address of the first anomaly with one of the given names, or of the run's leading anomaly if no
// name is given. Without such an anomaly, it is the address of a section of the run's report.
func (r Run) Witness(section string, names ...string) string {
	for _, name := range names {
		if i := slices.IndexFunc(r.Anomalies, func(a rundir.Anomaly) bool { return a.Name == name }); i >= 0 {
			return r.Show(r.Anomalies[i], section)
		}
	}
	if len(names) == 0 && len(r.Anomalies) > 0 {
		return r.Show(verdict.LeadAnomaly(r.Results), section)
	}
	return r.Section(section)
}

// Show returns the address of a witness in the comparison's page, or else that of a section of the run's report.
func (r Run) Show(a rundir.Anomaly, section string) string {
	if r.Cite != nil {
		if address := r.Cite(a); address != "" {
			return address
		}
	}
	return r.Section(section)
}

// Has reports whether the run's results list an anomaly with one of the given names.
func (r Run) Has(names ...string) bool {
	return slices.ContainsFunc(r.Anomalies, func(a rundir.Anomaly) bool { return slices.Contains(names, a.Name) })
}

// ModelWitness returns the address of the evidence that the run violates a model. A valid run has such evidence too,
// if the system does not promise that model.
func (r Run) ModelWitness(model string) string {
	if r.Violations != nil {
		if a, found := r.Violations()[model]; found {
			return r.Show(rundir.Anomaly{Anomaly: a}, "ladder")
		}
	}
	return r.Witness("ladder")
}

// DamageWitness returns the address of the evidence for a kind of damage, also if the run's level allows it.
func (r Run) DamageWitness(name string) string {
	switch name {
	case reads.Stale:
		return r.staleWitness()
	case reads.Lost:
		return r.lostWitness()
	}
	return r.Witness("anomalies", name)
}

// staleWitness returns the address of the evidence that the run had stale reads.
func (r Run) staleWitness() string {
	if r.Has(reads.Stale) {
		return r.Witness("ladder", reads.Stale)
	}
	return r.ModelWitness(consistency.Linearizable)
}

// lostWitness returns the address of the evidence that the run lost writes.
func (r Run) lostWitness() string {
	lost := r.losses()
	a := checker.Anomaly{Name: reads.Lost}
	switch {
	case lost.Undone.Count > 0:
		a.Ops = []int{lost.Undone.Write, lost.Undone.Read}
		a.Explain = "The minority side acknowledged this write. No other node ever returned it, and a later read returned an older value."
	case len(lost.Ops) > 0 && !r.Has(reads.Lost, "lost"):
		a.Ops, a.Explain = lost.Ops[:1], "The final reads lack a write that was acknowledged."
	default:
		return r.Witness("ladder", reads.Lost, "lost")
	}
	return r.Show(rundir.Anomaly{Anomaly: a}, "ladder")
}
