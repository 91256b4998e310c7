package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/reports/internal/course"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// This file compares the lead of an account with its peers: the anomalies of its workload with the same name and class.

// maxPeers limits the work for results from elsewhere. A checker describes 16 anomalies of one name.
const maxPeers = 32

// follow tells the story of the most telling peer, which becomes the lead, and says what all peers have in common.
func follow(a *account) {
	own := forReaders(a.own.Results, a.own.History)
	peers := peersOf(own, a.lead)
	var courses []course.Course
	for _, peer := range peers {
		courses = append(courses, course.Of(a.own.History, peer.Anomaly))
	}
	a.lead = peers[course.MostTelling(a.own.History, courses)]
	if a.story = tell(a.own, a.lead, courses, a.experiments); a.story != nil {
		a.shared = sharedWords(own, peers, a.story.Shared)
	}
}

// peersOf returns the lead, and then its peers in order of time.
func peersOf(r rundir.Results, lead rundir.Anomaly) []rundir.Anomaly {
	var others []rundir.Anomaly
	for _, a := range r.Anomalies {
		if a.Name == lead.Name && a.Class == lead.Class && !slices.Equal(a.Ops, lead.Ops) && len(others) < maxPeers {
			a.Workload = lead.Workload
			others = append(others, a)
		}
	}
	slices.SortStableFunc(others, func(a, b rundir.Anomaly) int { return cmp.Compare(a.Time, b.Time) })
	return append([]rundir.Anomaly{lead}, others...)
}

// sharedWords puts what some peers have in common into sentences. It returns "" if there is nothing.
func sharedWords(r rundir.Results, peers []rundir.Anomaly, clauses []string) string {
	lead := peers[0]
	kind := r.DamageName(lead)
	total, found, many := r.Violations()[kind], r.Count()[lead.Name], anomaly.Of(kind).Many
	var text string
	switch {
	case len(clauses) == 0:
	case total.Count != len(peers), found.Count != len(peers):
		text = fmt.Sprintf("In each of %d examples of the %s, %s.", len(peers), counted(kind, total.Count), strings.Join(clauses, "; "))
	default:
		text = fmt.Sprintf("In each of the %d %s, %s.", len(peers), many, strings.Join(clauses, "; "))
	}
	if total.Count > 1 && total.Count == found.Count && found.Keys == 1 && r.Ops.Keys > 1 && lead.Key != "" {
		text = join(text, fmt.Sprintf("All %s are on the key %s.", counted(kind, total.Count), shortName(lead.Key)))
	}
	return text
}
