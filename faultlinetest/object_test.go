package faultlinetest_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/faultlinetest"
)

// tally keeps counters at the node "a". A request from a node that is cut off arrives, but its reply is lost. With stale set,
// such a node answers reads with the last sum that it saw.
type tally struct {
	star

	isDown atomic.Bool // all nodes
	mu     sync.Mutex
	sums   map[string]int
}

type tallyClient struct {
	*tally

	node string
}

var errStopped = errors.New("the node is stopped")

// Do adds to a counter, and returns the sum. The operation "get" adds 0.
func (c tallyClient) Do(ctx context.Context, in input) (output, error) {
	time.Sleep(time.Millisecond)
	if _, stopped := c.stopped.Load(c.node); stopped || c.isDown.Load() {
		return output{}, errStopped
	}
	isCut := !c.reaches(c.node, "a") || !c.reaches("a", c.node)
	if seen, found := c.seen.Load(c.node + in.key); found && isCut && c.stale && in.f == "get" {
		return output{seen.(int)}, nil
	}
	c.mu.Lock()
	c.sums[in.key] += in.value
	sum := c.sums[in.key]
	c.mu.Unlock()
	if isCut {
		<-ctx.Done()
		return output{}, ctx.Err()
	}
	c.seen.Store(c.node+in.key, sum)
	return output{sum}, nil
}

type tallyObject = faultlinetest.Object[tallyClient, input, output]

func newTally() (*tally, faultlinetest.Cluster, tallyObject) {
	s := &tally{sums: map[string]int{}}
	c := faultlinetest.Cluster{
		Addrs: []string{"a", "b", "c"},
		Cut:   func(from, to string) { s.cut.Store(from+to, true) },
		Heal:  func(from, to string) { s.cut.Delete(from + to) },
		Stop:  func(addr string) error { s.stopped.Store(addr, true); return nil },
		Start: func(addr string) error { s.stopped.Delete(addr); return nil },
	}
	return s, c, tallyObject{
		Connect: func(_ context.Context, node string) (tallyClient, error) { return tallyClient{s, node}, nil },
		Next: func(d faultlinetest.Draw) input {
			if d.IntN(2) == 0 {
				return input{"get", d.Key(), 0}
			}
			return input{"add", d.Key(), 1 + d.IntN(3)}
		},
		Do: tallyClient.Do, Model: counters,
		NoEffect: func(err error) bool { return errors.Is(err, errStopped) },
		Reads:    func(in input) bool { return in.f == "get" },
		Returns:  func(sum any, in input) output { return output{sum.(int) + in.value} },
		Test:     faultline.Test{Rate: 200},
	}
}

func TestAnObjectUnderFaults(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*tally, *faultlinetest.Cluster, *tallyObject)
		want   string
	}{
		"correct": {func(*tally, *faultlinetest.Cluster, *tallyObject) {}, `^$`},
		"stale": {
			func(s *tally, _ *faultlinetest.Cluster, _ *tallyObject) { s.stale = true },
			`This is a bug.* is cut off .* answers “query \{f:get.*where the model returns \{value:\d+\}.*Repeat: FAULTLINE_SEED=.*Report: `,
		},
		"timeouts that the model does not know": {
			func(_ *tally, _ *faultlinetest.Cluster, o *tallyObject) { o.Returns = nil },
			`does not say what \{f:add .* may have done.*or else Returns`,
		},
		"a wrong Returns": {
			func(_ *tally, _ *faultlinetest.Cluster, o *tallyObject) {
				o.Returns = func(any, input) output { return output{-1} }
			},
			`Returns gives \{value:-1\} for .* which the model's Step refuses`,
		},
		"a wrong model": {
			func(_ *tally, _ *faultlinetest.Cluster, o *tallyObject) { o.Model.Init = func() any { return 7 } },
			`so the model or the adapter is probably wrong`,
		},
		"data that are lost in an outage, without reads": {
			func(s *tally, c *faultlinetest.Cluster, o *tallyObject) {
				c.Stop = func(string) error {
					s.mu.Lock()
					defer s.mu.Unlock()
					clear(s.sums)
					s.isDown.Store(true)
					return nil
				}
				c.Start = func(string) error { s.isDown.Store(false); return nil }
				o.Reads, o.NoEffect, o.Test.Nemesis = nil, nil, "kill"
			},
			`This is a bug.* is killed`,
		},
		"refusals that need no fault": {
			func(_ *tally, c *faultlinetest.Cluster, o *tallyObject) {
				c.Stop = c.Start
				o.Do = func(client tallyClient, ctx context.Context, in input) (output, error) {
					if in.value == 3 {
						return output{}, errStopped
					}
					return client.Do(ctx, in)
				}
				o.Test.Nemesis = "kill"
			},
			`No operation failed during any kill`,
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, c, o := newTally()
			test.change(s, &c, &o)
			r := &recorder{TB: t}
			var running sync.WaitGroup
			running.Go(func() { c.Test(r, o) }) // a broken model ends the goroutine
			running.Wait()
			if got := strings.Join(r.errors, "\n"); !regexp.MustCompile("(?s)" + test.want).MatchString(got) {
				t.Errorf("%s: got\n%s\nwant %s", name, got, test.want)
			}
		})
	}
}

func TestTheReportOfAnObjectHasPorcupinesDrawingInTheModelsWords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, c, o := newTally()
		s.stale = true
		o.Model.DescribeOperation = func(in, _ any) string { return "my " + in.(input).f }
		run := c.Test(&recorder{TB: t}, o)
		if run.Concurrency != 30 || run.Test.Time != 40*time.Second {
			t.Errorf("the run has %d clients for %v", run.Concurrency, run.Test.Time)
		}
		page, err := os.ReadFile(filepath.Join(run.Folder, "index.html"))
		if err != nil || !strings.Contains(string(page), `id="porcupine-1"`) {
			t.Errorf("the page has no drawing: %v", err)
		}
		if run.Porcupine == nil || !strings.Contains(strings.Join(run.Porcupine.Violations[0].Trace.Labels, ","), "my get") {
			t.Errorf("got %+v; want a trace with the model's labels", run.Porcupine)
		}
	})
}

// An object need not have keys, and its final read then shows what was lost at the very end.
func TestAnObjectWithoutKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c, o := newTally()
		o.Next = func(d faultlinetest.Draw) input { return []input{{"get", "x", 0}, {"add", "x", 1}}[d.IntN(2)] }
		o.Model = porcupine.Model{Init: counters.Init, Step: counters.Step}
		if run := c.Test(t, o); run.Porcupine.Legal != 1 || run.Concurrency != 10 {
			t.Errorf("got %+v with %d clients; want one legal key and the usual clients", run.Porcupine, run.Concurrency)
		}
	})
}
