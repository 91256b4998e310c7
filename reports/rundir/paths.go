package rundir

import (
	"slices"
	"time"
)

// Path says how to recognize that a rarely used part of the system has run; see clients.Path.
type Path struct {
	Name  string `json:"name"`
	Never string `json:"never"`
	Log   string `json:"log,omitempty"`
	Task  string `json:"task,omitempty"`

	Did      string `json:"did,omitempty"`
	Discards bool   `json:"discards,omitempty"`
	CatchUp  bool   `json:"catch_up,omitempty"`
	Way      string `json:"way,omitempty"`
}

// Role says how to recognize a node's role in its log; see clients.Role.
type Role struct {
	Name  string `json:"name"`
	Log   string `json:"log"`
	Leads bool   `json:"leads,omitempty"`
}

// Pause is a period in which the fault pause:clients has stopped one client.
type Pause struct {
	Client int           `json:"client"`
	From   time.Duration `json:"from_ns"`
	To     time.Duration `json:"to_ns"`
}

// PathCount says how often a path has run during the test, at all nodes together.
type PathCount struct {
	Name  string `json:"name"`
	Count int    `json:"count"`
	// Never is the sentence for a count of 0, such as "no snapshot was sent".
	Never string `json:"never"`
}

// SumPaths returns the counts of several runs together.
func SumPaths(runs ...[]PathCount) (sum []PathCount) {
	for _, p := range slices.Concat(runs...) {
		if i := slices.IndexFunc(sum, func(x PathCount) bool { return x.Name == p.Name }); i >= 0 {
			sum[i].Count += p.Count
		} else if len(sum) < pathsMax {
			sum = append(sum, p)
		}
	}
	return sum
}

// pathsMax is far more than a system has. It bounds the work for files from elsewhere.
const pathsMax = 100

// PathCounts returns the counts of r.Paths by name. If a name is missing, nothing is known about
// this path.
func (r *Results) PathCounts() map[string]int {
	counts := make(map[string]int, len(r.Paths))
	for _, p := range r.Paths {
		counts[p.Name] = p.Count
	}
	return counts
}
