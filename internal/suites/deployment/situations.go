// Package deployment answers an operator's question: what can my deployment lose, and which line prevents it?
//
// Situations turns what happens in production into tests. Situation.Judge says what the run of such a test has shown,
// Known.New which of its risks are not accepted, and Advise finds the line by experiments. Package suites runs the tests
// and prints the table.
//
// The lines of --config reach the nodes through clients/conffile and System.Config.Deploy. For a Compose file, System.Config.Recognize
// adds what the built-in system knows. In both cases the risks follow from the answers of System.Config.Settings.
package deployment

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/options"
)

// A Situation is one thing that happens to a deployment.
type Situation struct {
	// Name is one of those in package conffile.
	Name string
	Test spec.Test
	// Impossible says why there is no Test, or is "".
	Impossible string
	// Waits estimates for how long the Test waits for nodes, beside the times in its schedule.
	Waits time.Duration

	subject Subject
	// away is how long each fault keeps its node from the others, which must serve meanwhile. It is 0 if they need not.
	away time.Duration
	// leaders is the number of faults that must each take a leader away.
	leaders int
	// repair is Cue.Repair.
	repair string
}

// Calm names the situation without a fault.
const Calm = conffile.Calm

// Tolerance is the damage that an operator allows in every situation.
type Tolerance struct {
	// Outage is the longest time without a successful write. Loss is the most seconds of writes that a fault may lose.
	Outage, Loss time.Duration
	// Differences are the kinds that keep no situation from passing.
	Differences []conffile.Kind
}

// UsualOutage is the default of Tolerance.Outage. The slowest default of a fail-over, that of Sentinel, needs 35 s.
const UsualOutage = 45 * time.Second

func (t Tolerance) outage() time.Duration { return cmp.Or(t.Outage, UsualOutage) }

// A Subject is a deployment, with what is known before the first test.
type Subject struct {
	// Test has the user's flags.
	Test      spec.Test
	Tolerance Tolerance
	About     conffile.Deployment
	// Release is the one that runs. It is "" for an image or a build of the user.
	Release string
	// Servers are the nodes that have the data.
	Servers []string
	// Workloads are those of Workloads that the servers support.
	Workloads []string
	// Failover is how long the user's timers let a fail-over take. It is 0 if nothing replaces the leader.
	Failover time.Duration
	// Unmeasured is true if Failover and Workloads are unknown, since the services were not started.
	Unmeasured bool
	// Services are those of a Compose file, with their nodes and images. Otherwise it is nil.
	Services []clients.Service
}

// Open returns the differences from the user's files that keep a situation from passing.
func (s Subject) Open(situation string) conffile.Differences {
	return s.About.Differences.Open(s.Tolerance.Differences...).Where(func(k conffile.Kind) bool { return k.Affects(situation) })
}

// guessesRelease reports whether neither the files nor the flags name a release.
func (s Subject) guessesRelease() bool {
	return s.Test.Config != "" && s.About.Release+s.Test.Version+s.Test.Image+s.Test.Binary == ""
}

// Workloads returns those that the table needs. A set shows which writes were lost, and when none succeeded.
func Workloads() []string { return []string{"register", "set", "lock", "cache"} }

const (
	// before is long enough for the clients to have written all keys and to hold locks. It also tells the loss of the last
	// few seconds from that of all data.
	before = 6 * time.Second
	// after lets a JVM start and hold an election, and the clients meet what the fault has left.
	after = 7 * time.Second
	// shortestAbsence is long enough to tell a leader that stops its writes after some seconds from one that never does.
	shortestAbsence = 12 * time.Second
	// fillTime leaves the clients some seconds with full servers, also on a busy machine.
	fillTime = 10 * time.Second
	// slowLookup is how long Docker's name server waits for one of the machine's that does not answer.
	slowLookup = 4 * time.Second
	// usualStart is how long servers may take to start, apart from their first election. With a longer limit, those that
	// were configured wrongly would take minutes to fail.
	usualStart = 40 * time.Second
)

// Situations returns the tests of a deployment. The first one has no fault.
func (s Subject) Situations() []Situation {
	calm := Situation{Name: Calm, Test: s.Base(), subject: s}
	calm.Test.Nemesis, calm.Test.Time = "none", before+after
	all, leader := []Situation{calm}, s.Servers[0]
	if len(s.Servers) > 1 {
		leader = "leader"
		all = append(all, s.withoutLeaders(conffile.LeaderCutOff, "partition"), s.withoutLeaders(conffile.LeaderKilled, "kill"))
	}
	if s.About.ResolvesNames {
		slow := s.withoutLeaders(conffile.NamesAreSlow, "kill")
		slow.Test.Options[cluster.LookupOption] = cmp.Or(s.Test.Options[cluster.LookupOption], slowLookup.String())
		all = append(all, slow)
	}
	const powerCut = "disk:lose-unsynced"
	all = append(all, s.repeated(conffile.LeaderRestarts, "kill", leader), s.repeated(conffile.PowerCut, powerCut, s.Servers...))
	all = append(all, cued(s.About.Rewrite, s.repeated(conffile.CutInRewrite, powerCut, s.Servers...))...)
	all = append(all, cued(s.About.EmptyDisk, s.lostDisks()...)...)
	reboot := step{fault: "erase:all", lasts: s.returnTime()}
	all = append(all, cued(s.About.Reboot, s.planned(conffile.RebootEmpties, reboot))...)
	if len(s.Servers) > 1 {
		all = append(all, s.rollingRestart())
	}
	all = append(all, cued(s.About.Full, s.planned(conffile.Full, step{fault: s.About.Full.Fault, lasts: fillTime}))...)
	for _, row := range s.About.Untested {
		all = append(all, Situation{Name: row.Name, Impossible: row.Why})
	}
	return all
}

// A step is one fault of a situation.
type step struct {
	fault string
	lasts time.Duration
	// fields are further ones of the schedule, each after a comma.
	fields string
}

// warmUp returns when the first fault begins. By then there are older writes than the operator allows to be lost.
func (s Subject) warmUp() time.Duration { return before + s.Tolerance.Loss }

// planned returns a situation whose faults follow each other, with time for the nodes to return.
func (s Subject) planned(name string, steps ...step) Situation {
	var texts []string
	at := s.warmUp()
	for _, own := range steps {
		texts = append(texts, fmt.Sprintf("{fault: %q, at: %v, for: %v%s}", own.fault, at, own.lasts, own.fields))
		at += own.lasts + after
	}
	return s.withPlan(name, fmt.Sprintf("{time: %v, steps: [%s]}", at, strings.Join(texts, ", ")))
}

func (s Subject) withPlan(name, plan string) Situation {
	t := s.Base()
	t.Plan = plan
	return Situation{Name: name, Test: t, subject: s}
}

// repeated returns a situation whose fault strikes three times, since it loses nothing right after a server has synced
// or saved. Servers do that every whole second, so the faults come at different parts of a second. Each waits until the
// nodes are back from the last one, however long their timers make that take.
//
// With several shards, one power cut has as many chances. A second would hit the nodes while they still record each
// other's failure, which is another situation.
func (s Subject) repeated(name, fault string, nodes ...string) Situation {
	strike := fmt.Sprintf("{away: [%s], fault: %q, end: at-once}", strings.Join(nodes, ", "), fault)
	if len(nodes) > 1 && len(s.About.Primaries) > 1 {
		return s.inRounds(name, strike, "{for: 3s}")
	}
	return s.inRounds(name, strike, "{for: 2.33s}", strike, "{for: 2.67s}", strike, "{for: 3s}")
}

// inRounds returns a situation that waits for the nodes after each fault. Every other round has one.
func (s Subject) inRounds(name string, rounds ...string) Situation {
	first := s.warmUp() + time.Second/2 // the first write has begun the period of the servers' syncs
	situation := s.withPlan(name, fmt.Sprintf("{rounds: [{for: %v}, %s]}", first, strings.Join(rounds, ", ")))
	const restart = 3 * time.Second
	situation.Waits = time.Duration(len(rounds)/2) * (restart + s.Failover/3) // nobody need first notice that a node is gone
	return situation
}

// absence returns how long a leader stays away, so that another node must have taken over, and all its locks are free.
// A leader that is cut off has the time to lose more than the operator allows.
func (s Subject) absence() time.Duration {
	const reconnect = 6 * time.Second // clients first wait for their timeouts, and then need some successes
	generous := s.Failover*3/2 + reconnect
	if s.Failover == 0 && s.Test.Config == "" { // nobody knows the timers of these services
		generous = s.Tolerance.outage() + reconnect
	}
	return max(generous, s.Failover+s.About.Session+reconnect, shortestAbsence+s.Tolerance.Loss).Round(time.Second)
}

// withoutLeaders takes the leader away, or that of each shard in turn.
func (s Subject) withoutLeaders(name, fault string) Situation {
	var steps []step
	for _, primary := range s.About.Primaries {
		steps = append(steps, step{fault: fault + ":" + primary, lasts: s.absence()})
	}
	if steps == nil {
		steps = []step{{fault: fault + ":leader", lasts: s.absence()}}
	}
	situation := s.planned(name, steps...)
	situation.away, situation.leaders = s.absence(), len(steps)
	return situation
}

// lostDisks returns the situations in which one node returns empty. It takes time to replace a disk, so a node that
// may lead stays away until another one has taken over.
func (s Subject) lostDisks() []Situation {
	if len(s.Servers) == 1 {
		return nil
	}
	lose := func(name, node string, away time.Duration) Situation {
		erase := step{fault: "erase:" + node, lasts: away + s.returnTime(), fields: fmt.Sprintf(", opts: {down: %v}", away)}
		situation := s.planned(name, erase)
		situation.away = away
		return situation
	}
	ofLeader := lose(conffile.LeaderLosesDisk, "leader", s.absence())
	ofLeader.leaders = 1
	replicas := slices.DeleteFunc(slices.Clone(s.Servers), func(node string) bool { return slices.Contains(s.About.Primaries, node) })
	switch named := s.About.EmptyDisk.Node; {
	case named != "":
		return []Situation{lose(conffile.NodeLosesDisk, named, s.absence()), ofLeader}
	case len(replicas) == 0:
		return []Situation{ofLeader}
	case s.About.Primaries != nil: // the followers of one shard's primary include the other primaries
		return []Situation{lose(conffile.NodeLosesDisk, replicas[0], after), ofLeader}
	}
	return []Situation{lose(conffile.NodeLosesDisk, "followers", after), ofLeader}
}

// returnTime returns how long clients use a node that has returned empty. It may first hold an election of its own.
func (s Subject) returnTime() time.Duration {
	return after + max(s.Failover/2, s.About.Session).Round(time.Second)
}

// cued returns some situations as their cue changes them, or none if the system does not have it.
func cued(cue conffile.Cue, situations ...Situation) []Situation {
	if cmp.Or(cue.Fault, cue.Impossible) == "" {
		return nil
	}
	for i, situation := range situations {
		situation.Test, situation.repair = withLines(situation.Test, cue.Lines), cue.Repair
		if cue.Impossible != "" {
			situation = Situation{Name: situation.Name, Impossible: cue.Impossible}
		}
		situations[i] = situation
	}
	return situations
}

// rollingRestart shuts each server down and starts it again, and waits for all nodes before the next.
func (s Subject) rollingRestart() Situation {
	var rounds []string
	for _, node := range s.Servers {
		rounds = append(rounds, fmt.Sprintf("{away: [%s], fault: stop, end: at-once, for: 200ms}", node), "{for: 2s}")
	}
	return s.inRounds(conffile.RollingRestart, rounds...)
}

// Base returns the user's test with the load of all situations.
func (s Subject) Base() spec.Test {
	t := s.Test.Clone()
	t.Workload, t.On = strings.Join(s.Workloads, ","), "docker"
	t.Rate, t.Concurrency, t.Keys = 300, "6", 12
	t.Options = map[string]string{
		"register:ops-per-key": "40", // nothing replaces the last value of an old key, so its loss shows in the end
		spec.TogetherOption:    "3",  // a quick server would otherwise never have two operations at once
		"min-ok":               "3",  // locks and cached values last for seconds
	}
	if slices.Contains(s.Workloads, "cache") {
		t.Options["cache:ttl"], t.Options["cache:ops-per-key"] = "16s", "160"
	}
	if s.About.MayShard { // the same sets stay in use, so the first write to each tells its shard
		t.Options["set:elements"] = "100000"
		t.Keys = max(t.Keys, keysPerShard*len(s.About.Primaries))
	}
	maps.Copy(t.Options, s.About.Options)
	if t.Config != "" {
		t.Options["startup"] = (usualStart + s.Failover).String()
	} else {
		t.Options[spec.FailoverOption] = s.Failover.String()
	}
	maps.Copy(t.Options, s.Test.Options)
	return t
}

// keysPerShard is enough for the keys k0, k1 and so on to reach each of up to nine shards of the same size.
const keysPerShard = 5

// withLines returns a test whose servers get further lines after all others.
func withLines(t spec.Test, lines string) spec.Test {
	t = t.Clone()
	if lines != "" {
		t.Options[options.Config] = strings.TrimPrefix(t.Options[options.Config]+";"+lines, ";")
	}
	return t
}
