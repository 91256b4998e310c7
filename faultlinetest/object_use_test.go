package faultlinetest_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/faultlinetest"
)

// shelf is one node with registers. Its operations are "put" and "get".
type shelf struct {
	mu     sync.Mutex
	values map[string]int
	isDown bool
	// upAt is when the node serves again after its start, which takes bootTime.
	upAt     time.Time
	bootTime time.Duration
	// forgets chooses the keys that a restart loses, and missing is the error of a read that finds nothing. Both may be nil.
	forgets func(key string) bool
	missing error
	stops   int
	// stoppedEarly is set if the node was stopped before it had come back.
	stoppedEarly bool
}

type shelfClient struct {
	*shelf

	users, mostUsers atomic.Int64
	failures         atomic.Int64
	isClosed         atomic.Bool
}

func (c *shelfClient) Close() { c.isClosed.Store(true) }

func (c *shelfClient) Do(ctx context.Context, in input) (output, error) {
	c.mostUsers.Store(max(c.mostUsers.Load(), c.users.Add(1)))
	defer c.users.Add(-1)
	select {
	case <-time.After(5 * time.Millisecond):
	case <-ctx.Done():
		c.failures.Add(1)
		return output{}, ctx.Err()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	value, found := c.values[in.key]
	switch {
	case c.isDown || time.Now().Before(c.upAt) || c.isClosed.Load():
		return output{}, errStopped
	case in.f == "put":
		c.values[in.key] = in.value
	case !found:
		return output{}, c.missing
	}
	return output{value}, nil
}

func (s *shelf) stop(string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stoppedEarly = s.stoppedEarly || time.Now().Before(s.upAt)
	s.isDown, s.stops = true, s.stops+1
	for key := range s.values {
		if s.forgets != nil && s.forgets(key) {
			delete(s.values, key)
		}
	}
	return nil
}

func (s *shelf) start(string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isDown, s.upAt = false, time.Now().Add(s.bootTime)
	return nil
}

func (s *shelf) hasRestarted() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stops > 0
}

type shelfObject = faultlinetest.Object[*shelfClient, input, output]

// drawing returns a Next that writes if `writes` says so, and otherwise reads.
func drawing(key func(faultlinetest.Draw) string, writes func(faultlinetest.Draw) bool) func(faultlinetest.Draw) input {
	return func(d faultlinetest.Draw) input {
		if writes(d) {
			return input{"put", key(d), d.Unique()}
		}
		return input{"get", key(d), 0}
	}
}

func half(d faultlinetest.Draw) bool { return d.IntN(2) == 0 }

// testShelf returns the run with the messages of its failure, and all clients that it has connected.
func testShelf(t *testing.T, s *shelf, change func(*shelfObject)) (run faultline.Run, failure string, all []*shelfClient) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s.values = map[string]int{}
		o := shelfObject{
			Connect: func(context.Context, string) (*shelfClient, error) {
				s.mu.Lock()
				defer s.mu.Unlock()
				all = append(all, &shelfClient{shelf: s})
				return all[len(all)-1], nil
			},
			Next: drawing(faultlinetest.Draw.Key, half), Do: (*shelfClient).Do, Model: counters,
			NoEffect: func(err error) bool { return errors.Is(err, errStopped) },
			Reads:    func(in input) bool { return in.f == "get" },
			Test:     faultline.Test{Rate: 500, Time: 6 * time.Second}.WithSeed(1),
		}
		change(&o)
		r := &recorder{TB: t}
		var running sync.WaitGroup
		running.Go(func() { run = faultlinetest.Cluster{Addrs: []string{"a"}, Stop: s.stop, Start: s.start}.Test(r, o) })
		running.Wait()
		failure = strings.Join(r.errors, "\n")
	})
	return run, failure, all
}

func TestGoroutinesShareClientsAndKeepThemAfterTheyGiveUp(t *testing.T) {
	for _, unshared := range []bool{false, true} {
		_, failure, all := testShelf(t, new(shelf), func(o *shelfObject) { o.Unshared, o.Test.Rate = unshared, 2000 })
		var isShared, isKept, gaveUp bool
		for _, c := range all {
			isShared = isShared || c.mostUsers.Load() > 1
			isKept, gaveUp = isKept || c.failures.Load() > 1, gaveUp || c.failures.Load() > 0
			if !c.isClosed.Load() {
				t.Errorf("Unshared %v: a client was not closed", unshared)
			}
		}
		if failure != "" || isShared == unshared || isKept == unshared || !gaveUp {
			t.Errorf("Unshared %v: shared %v, kept %v, gave up %v\n%s", unshared, isShared, isKept, gaveUp, failure)
		}
	}
}

// A read counts only after the last write and the restart.
func TestEachWrittenKeyIsReadInTheEnd(t *testing.T) {
	field := func(d faultlinetest.Draw) string { return fmt.Sprint(d.Key(), "/", d.IntN(30)) }
	for name, next := range map[string]func(faultlinetest.Draw) input{
		"one writer":  drawing(faultlinetest.Draw.Key, func(d faultlinetest.Draw) bool { return d.Client == 0 }),
		"one reader":  drawing(faultlinetest.Draw.Key, func(d faultlinetest.Draw) bool { return d.Client != 1 }),
		"rare reads":  drawing(faultlinetest.Draw.Key, func(d faultlinetest.Draw) bool { return d.IntN(100) > 0 }),
		"fields":      drawing(field, half),
		"named alone": drawing(func(d faultlinetest.Draw) string { return fmt.Sprint("x", d.IntN(3000)) }, half),
	} {
		var mu sync.Mutex
		isUnread := map[string]bool{}
		_, failure, _ := testShelf(t, new(shelf), func(o *shelfObject) {
			o.Next = next
			o.Do = func(c *shelfClient, ctx context.Context, in input) (output, error) {
				out, err := c.Do(ctx, in)
				mu.Lock()
				defer mu.Unlock()
				if err == nil {
					isUnread[in.key] = in.f == "put" || isUnread[in.key] && !c.hasRestarted()
				}
				return out, err
			}
		})
		if failure != "" || len(isUnread) == 0 {
			t.Errorf("%s: %d keys\n%s", name, len(isUnread), failure)
		}
		for key, unread := range isUnread {
			if unread {
				t.Errorf("%s: %s was not read", name, key)
				break
			}
		}
	}
}

func TestAPassOfAnObjectHasTestedSomething(t *testing.T) {
	all := func(string) bool { return true }
	for name, test := range map[string]struct {
		shelf  *shelf
		change func(*shelfObject)
		want   string
	}{
		"a miss is an error": {
			&shelf{forgets: all, missing: errors.New("no such key")}, func(*shelfObject) {},
			`failed while no fault was active, with errors such as "no such key"`,
		},
		"a miss is an error, without Reads": {
			&shelf{forgets: all, missing: errors.New("no such key")}, func(o *shelfObject) { o.Reads = nil },
			`failed while no fault was active, with errors such as "no such key"`,
		},
		"a loss without Reads": {&shelf{forgets: all}, func(o *shelfObject) { o.Reads = nil }, `This is a bug.*set Unshared`},
		"only writes": {
			&shelf{forgets: all},
			func(o *shelfObject) {
				o.Reads, o.Next = nil, drawing(faultlinetest.Draw.Key, func(faultlinetest.Draw) bool { return true })
			},
			`could have shown that data were lost`,
		},
		"Reads, but no read": {
			new(shelf), func(o *shelfObject) { o.Reads = func(input) bool { return false } }, `Reads .* is true for none of`,
		},
		"keys that no read names": {
			&shelf{forgets: func(key string) bool { return strings.HasSuffix(key, "/b") }},
			func(o *shelfObject) {
				o.Next = func(d faultlinetest.Draw) input {
					return []input{{"get", d.Key(), 0}, {"put", d.Key(), d.Unique()}, {"put", d.Key() + "/b", 1}}[d.IntN(3)]
				}
			},
			`keys that were written have no read at the end of the run, such as that of \{f:put key:\S+/b`,
		},
	} {
		_, failure, _ := testShelf(t, test.shelf, test.change)
		if !regexp.MustCompile("(?s)" + test.want).MatchString(failure) {
			t.Errorf("%s: got\n%s\nwant %s", name, failure, test.want)
		}
	}
}

func TestAnObjectWithoutReadsIsToldOnlyOfItsOwnFields(t *testing.T) {
	run, failure, _ := testShelf(t, new(shelf), func(o *shelfObject) { o.Reads = nil })
	if warnings := strings.Join(run.Warnings, "\n"); failure != "" || !strings.HasSuffix(warnings, "name such reads in Reads of the Object") {
		t.Errorf("got the warnings %q\n%s", warnings, failure)
	}
}

// A generator has no reads, and any one of its IDs fits the initial state. Yet its last calls show a counter that was lost.
func TestAGeneratorOfIDsNeedsNoReads(t *testing.T) {
	for _, forgets := range []bool{false, true} {
		run, failure, _ := testShelf(t, &shelf{forgets: func(string) bool { return forgets }}, func(o *shelfObject) {
			o.Next, o.Reads = func(d faultlinetest.Draw) input { return input{"next", d.Key(), 0} }, nil
			o.Model.Step = func(last, _, out any) (bool, any) { return out.(output).value > last.(int), out.(output).value }
			o.Do = func(c *shelfClient, _ context.Context, in input) (output, error) {
				time.Sleep(5 * time.Millisecond)
				c.mu.Lock()
				defer c.mu.Unlock()
				if c.isDown {
					return output{}, errStopped
				}
				c.values[in.key]++
				return output{c.values[in.key]}, nil
			}
		})
		if (run.Verdict == checker.Invalid) != forgets || (failure == "") == forgets {
			t.Errorf("forgets %v: got %v\n%s", forgets, run, failure)
		}
	}
}

func TestNoFaultBeginsIfNothingWorks(t *testing.T) {
	s := &shelf{isDown: true}
	run, failure, _ := testShelf(t, s, func(*shelfObject) {})
	if s.stops > 0 || run.Verdict != checker.Unknown || !strings.Contains(failure, errStopped.Error()) || strings.Contains(failure, "run longer") {
		t.Errorf("got %d stops, the verdict %v and\n%s", s.stops, run.Verdict, failure)
	}
}

func TestAFaultWaitsUntilItsNodeIsBack(t *testing.T) {
	s := &shelf{bootTime: 15 * time.Second}
	run, failure, _ := testShelf(t, s, func(o *shelfObject) { o.Test.Interval = 2 * time.Second })
	if failure != "" || s.stoppedEarly || s.stops < 2 || s.stops != len(run.Faults) {
		t.Errorf("got %d stops for %d faults, one too early: %v\n%s", s.stops, len(run.Faults), s.stoppedEarly, failure)
	}
}

// Each restart takes so long that the test runs out of time before its last fault. The first one alone meets all rules
// of coverage.
func TestAnObjectHasNoVerdictWithoutItsLastFaults(t *testing.T) {
	run, failure, _ := testShelf(t, &shelf{bootTime: 55 * time.Second}, func(o *shelfObject) { o.Test.Time, o.Test.Rate = 0, 25 })
	namesFault := regexp.MustCompile(`kill-\d+ \(kill:one\) did not happen`).MatchString(failure)
	if run.Verdict != checker.Unknown || !namesFault || len(run.Power.Missing) > 0 {
		t.Errorf("got %v, with the missing coverage %q\n%s", run.Verdict, run.Power.Missing, failure)
	}
}

// leased is a store with the nodes "a", "b" and "c". A node that is cut off answers reads with the values that it had,
// until its lease has ended, and then for `overstay`. Writes at the other nodes wait for the end of that lease.
type leased struct {
	mu             sync.Mutex
	values, frozen map[string]int
	cutNode        string
	leaseEnd       time.Time
	overstay       time.Duration
}

const ordinaryLease = 10 * time.Second

func (s *leased) cut(from, to string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.frozen == nil && (from == s.cutNode || to == s.cutNode) {
		s.frozen, s.leaseEnd = maps.Clone(s.values), time.Now().Add(ordinaryLease)
	}
}

func (s *leased) heal(_, _ string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.frozen = nil
}

// try returns false if the operation must wait.
func (s *leased) try(node string, in input) (_ output, isDone bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.frozen != nil && node == s.cutNode:
		value, isCached := s.frozen[in.key]
		return output{value}, isCached && in.f == "get" && time.Since(s.leaseEnd) < s.overstay
	case in.f == "get":
		return output{s.values[in.key]}, true
	case s.frozen != nil && time.Now().Before(s.leaseEnd):
		return output{}, false
	}
	s.values[in.key] = in.value
	return output{}, true
}

func TestADefaultFaultShowsACacheThatOutlivesAnOrdinaryLease(t *testing.T) {
	for overstay, want := range map[time.Duration]checker.Verdict{0: checker.Valid, 300 * time.Millisecond: checker.Invalid} {
		synctest.Test(t, func(t *testing.T) {
			s := &leased{values: map[string]int{}, cutNode: "c", overstay: overstay}
			r := &recorder{TB: t}
			c := faultlinetest.Cluster{Addrs: []string{"a", "b", "c"}, Cut: s.cut, Heal: s.heal}
			run := c.Test(r, faultlinetest.Object[string, input, output]{
				Connect: func(_ context.Context, node string) (string, error) { return node, nil },
				Do: func(node string, ctx context.Context, in input) (output, error) {
					for time.Sleep(time.Millisecond); ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
						if out, isDone := s.try(node, in); isDone {
							return out, nil
						}
					}
					return output{}, ctx.Err()
				},
				Next: drawing(faultlinetest.Draw.Key, half), Model: counters,
				Reads: func(in input) bool { return in.f == "get" },
				Test:  faultline.Test{Nemesis: "partition:n3", Rate: 500}.WithSeed(1),
			})
			if run.Verdict != want {
				t.Errorf("%v beyond the lease: got %v, want %v\n%s", overstay, run, want, r.errors)
			}
		})
	}
}
