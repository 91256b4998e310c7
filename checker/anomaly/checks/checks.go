// Package checks says what faultline's general checkers look at. Results name a checker only by one word.
package checks

// A Check is a checker that belongs to no single workload.
type Check struct{ Name, Doc string }

// General returns the general checkers.
func General() []Check {
	return []Check{
		{"linear", "linearizability of every key, with a witness for each violation"},
		{"porcupine", "linearizability of every key, as the library Porcupine finds it"},
		{"level", "the consistency model that --opt level names, for registers, caches, sets and counters"},
		{"ladder", "which consistency models hold, from linearizable to eventual, and how stale reads were"},
		{"stats", "number and latency of operations, by kind and node"},
		{"power", "test coverage: whether operations succeeded, faults took effect and written values were read"},
		{"logs", "panics, fatal errors, data races and corruption in the nodes' logs"},
		{"observed", "anomalies that faultline saw directly in the nodes during the run"},
		{"preflight", "anomalies in the experiments before the run of a system file"},
		{"recovery", "whether all nodes recover after the last fault was reverted"},
		{"outage", "whether a healthy majority takes writes again in time, with --max-outage and in rounds that cut links"},
		{"diverged", "whether all nodes return the same data after the last write"},
		{"versions", "whether the version numbers in replies agree with the order of changes"},
		{"znodes", "the watches of ZooKeeper, in runs with --workload watch"},
		{"tracking", "the invalidations of Redis's client-side caching, in runs with --workload watch"},
		{"lock-works", "whether a lock program works in a scenario without faults"},
		{"serial", "whether a program's own operations give results that they also give one after the other"},
	}
}

// Title returns the name of a checker in reports. JSON files and JUnit keep the names that scripts rely on.
func Title(name string) string {
	switch name {
	case "power":
		return "coverage"
	case "ladder":
		return "models"
	}
	return name
}

// Doc describes any checker. One that is not general belongs to the run's workload.
func Doc(name string) string {
	for _, c := range General() {
		if c.Name == name {
			return c.Doc
		}
	}
	return "the rules of the workload"
}
