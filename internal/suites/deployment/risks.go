package deployment

import (
	"cmp"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/checker/health/recovery"
	"github.com/faultline-dev/faultline/checker/outages"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// damages returns those that an operator can accept.
func damages() []conffile.Damage { return conffile.Damages()[1:] }

func damageOf(anomalyName string) conffile.Damage {
	switch {
	case anomalyName == outages.Name:
		return conffile.LongOutage
	case anomaly.Symptom(anomalyName) == anomaly.Symptom(recovery.Anomaly):
		return conffile.LostRedundancy
	}
	return conffile.LostData
}

// Unlimited is the size of a loss that includes the oldest writes of its run, and of an outage that did not end by
// itself. In production they can have any size.
const Unlimited = history.Forever

// A Risk is a way in which a deployment has come to harm.
type Risk struct {
	Situation string
	Damage    conffile.Damage
	// Cause has the settings under which the vendor documents the damage, or the reference of a known bug. It may be "".
	Cause string
	// Size is the seconds of writes for LostData, and the length of a LongOutage. Other damage has none.
	Size time.Duration
	// Note explains it.
	Note string

	// Flaws are those of the files that can have caused it.
	Flaws []conffile.Flaw

	// isDocumented is set if Cause has settings.
	isDocumented bool
	// mayBeLoad is set if its only evidence is a delay that the load of the machine can explain.
	mayBeLoad bool
}

// is reports whether two risks differ at most in their size.
func (r Risk) is(other Risk) bool {
	return r.Situation == other.Situation && r.Damage == other.Damage && r.Cause == other.Cause
}

// risksIn returns the risks that the anomalies of a run show, without their situation and size. It leaves out that
// a lease can end while its holder still works, since no setting of the servers prevents that.
func risksIn(r rundir.Results) (all []Risk) {
	add := func(risk Risk) {
		if !slices.ContainsFunc(all, risk.is) {
			all = append(all, risk)
		}
	}
	for _, class := range r.Classes {
		damage, isExplained := damageOf(class.Anomaly), false
		for _, e := range r.Explanations {
			if !explains(e, class) {
				continue
			}
			if cause := cmp.Or(e.Reference, e.Settings); cause != "" && !isLeaseEnd(e) {
				add(Risk{Cause: cause, Damage: damage, Note: e.Text, isDocumented: !e.Bug})
			}
			isExplained = isExplained || isLeaseEnd(e) || e.Reference+e.Settings != ""
		}
		if !isExplained {
			note := "The deployment " + anomaly.Damage(class.Anomaly) + "."
			example := rundir.Anomaly{Name: class.Anomaly, Class: class.Class, Reference: class.Reference}
			add(Risk{Damage: damage, Note: cmp.Or(r.ExplanationOf(example).Text, note)})
		}
	}
	return all
}

func worstFirst(a, b Risk) int {
	return slices.Index(damages(), a.Damage) - slices.Index(damages(), b.Damage)
}

func explains(e rundir.Explanation, class rundir.ClassCount) bool {
	if e.Bug {
		return e.Anomaly == class.Anomaly && e.Reference == class.Reference
	}
	return e.Anomaly == class.Anomaly && class.Class == anomaly.Documented
}

func isLeaseEnd(e rundir.Explanation) bool { return e.Cause == guarantee.LeaseEnd }
