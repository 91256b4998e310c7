package traits

// Workload has the traits of a workload. They are found by the workload's name, which is all that a stored run
// has of it. No file stores them, so they must be true for the runs of every release.
type Workload struct {
	// Registers is set if each key has one value, which clients read and replace.
	Registers bool
	// Counts is set if each key has a number, to which clients add.
	Counts bool
	// KeepsWrites is set if a write does not replace the earlier ones, so that a later read shows a lost write.
	KeepsWrites bool
	// Delivers is set if a read consumes a message. A weak promise is then one about delivery, such as
	// at-least-once.
	Delivers bool
	// Locks is set if clients acquire and release locks.
	Locks bool
	// Leases is set if a client holds a lock or a leadership with a lease, whose length is the option "ttl".
	Leases bool

	// Caches is set if clients read from a cache.
	Caches bool
	// Expires is set if clients write to the cache directly, and give each value a time to live.
	Expires bool
	// Aside is set if the cache stands beside a store, and the clients fill it from there.
	Aside bool

	// Scheduled is set if a client program declares the operations, and only the schedules of a hunt perform them.
	Scheduled bool
	// ProgramJudges is set if a client program draws the operations, and has its own model and anomalies for them.
	ProgramJudges bool
	// Scenarios is set if a hunt can inject faults at the single requests of a client program.
	Scenarios bool

	// ComparesReplicas is set if the workload compares the nodes with each other, so that it prefers several nodes.
	ComparesReplicas bool
	// Dense is set if the workload works, and reaches a verdict, while partitions follow each other every second.
	Dense bool
	// ManyKinds is set if there are so many kinds of operation that some would not succeed in a short run.
	ManyKinds bool
	// BasicWrites is set for the few workloads that have all basic kinds of writes between them: inserts and
	// deletes, overwrites, and transactions.
	BasicWrites bool
	// Unseeded is set if a seed of the simulator must not choose the workload. The bundled stores gained it after
	// the first release, and a seed keeps its meaning.
	Unseeded bool
	// YieldsLevel is set if the workload's option "level" gives way to a system's option of that name, as it does
	// for every workload that has Data. A user's system may be older than the workload's option.
	YieldsLevel bool

	// Layer orders the workloads that build on each other, from 1 for the simplest. A stale read can break a session,
	// and a session can break a lock, but not the other way round. It is 0 for the other workloads.
	Layer int
}

// OfWorkload returns the traits of a workload. An unknown workload has none, and neither has a list of several.
func OfWorkload(name string) Workload { return workloads[name] }

var workloads = map[string]Workload{ //nolint:gochecknoglobals // a table
	"register":    {Layer: 1, Registers: true, Scenarios: true, BasicWrites: true, Dense: true},
	"set":         {Layer: 2, KeepsWrites: true, BasicWrites: true},
	"counter":     {Layer: 3, Counts: true, KeepsWrites: true, Scenarios: true},
	"cache":       {Layer: 4, Caches: true, Expires: true, Scenarios: true, Dense: true},
	"session":     {Layer: 5, Unseeded: true},
	"watch":       {Layer: 6, ManyKinds: true, Unseeded: true},
	"lock":        {Layer: 7, Locks: true, Leases: true, Scenarios: true, YieldsLevel: true, Dense: true},
	"election":    {Layer: 8, Leases: true, Unseeded: true},
	"cache-aside": {Layer: 9, Caches: true, Aside: true, Scenarios: true, YieldsLevel: true},

	"queue":      {Delivers: true, YieldsLevel: true},
	"append":     {BasicWrites: true},
	"api":        {ComparesReplicas: true, ManyKinds: true},
	"custom":     {ProgramJudges: true},
	"operations": {Scheduled: true, Scenarios: true},
}
