//go:build unix

package usersystems_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/client"
	"github.com/faultline-dev/faultline/nemesis/pause"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/cache"
	"github.com/faultline-dev/faultline/workloads/cacheaside"
	"github.com/faultline-dev/faultline/workloads/election"
	"github.com/faultline-dev/faultline/workloads/lock"
)

// node answers the lines of client programs, which the test binary relays to it.
type node struct {
	forever bool // entries neither expire nor can be deleted
	// place returns where an operation finds its key, or is nil.
	place func(f, key string) string

	mu      sync.Mutex
	counter int64
	entries map[string]entry
	terms   map[string]map[int64]string
}

type entry struct {
	value any
	until time.Time
}

func (n *node) perform(f, key string, v map[string]any, raw any) (ok bool, value any) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.place != nil {
		key = n.place(f, key)
	}
	e, until := n.entries[key], time.Now().Add(time.Hour)
	if ttl, _ := v["ttl"].(float64); ttl > 0 && !n.forever {
		until = time.Now().Add(time.Duration(ttl * float64(time.Second)))
	}
	if time.Now().After(e.until) {
		e = entry{}
	}
	switch n.counter++; f {
	case "acquire":
		if e.value == nil {
			n.entries[key] = entry{v["owner"], until}
		}
		return e.value == nil, n.counter
	case "release":
		if e.value == v["owner"] {
			delete(n.entries, key)
		}
		return e.value == v["owner"], nil
	case "get", "read", "load":
		return true, e.value
	case "set":
		n.entries[key] = entry{v["value"], until}
	case "write":
		n.entries[key] = entry{raw, until}
	case "delete":
		if !n.forever {
			delete(n.entries, key)
		}
	default:
		return true, n.elect(f, key, fmt.Sprint(v["candidate"]))
	}
	return true, nil
}

func (n *node) elect(f, key, candidate string) any {
	if n.terms[key] == nil {
		n.terms[key] = map[int64]string{}
	}
	terms := n.terms[key]
	if f == "campaign" && !slices.Contains(slices.Collect(maps.Values(terms)), candidate) {
		terms[n.counter] = candidate
	}
	order, pairs := slices.Sorted(maps.Keys(terms)), [][]any{}
	switch leads := len(order) > 0 && terms[order[0]] == candidate; {
	case f == "campaign" && leads:
		return order[0]
	case f == "proclaim":
		return leads
	case f == "resign":
		maps.DeleteFunc(terms, func(_ int64, name string) bool { return name == candidate })
	case f == "candidates":
		for _, term := range order {
			pairs = append(pairs, []any{term, terms[term]})
		}
		return pairs
	}
	return nil
}

// lab returns a lab whose only system is n.
func (n *node) lab(t *testing.T) faultline.Lab {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	t.Cleanup(func() { _ = l.Close(); serving.Wait() })
	n.entries, n.terms = map[string]entry{}, map[string]map[int64]string{}
	serving.Go(func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			serving.Go(func() {
				defer c.Close()
				for lines := bufio.NewScanner(c); lines.Scan(); {
					var q map[string]any
					_ = json.Unmarshal(lines.Bytes(), &q)
					v, _ := q["value"].(map[string]any)
					ok, value := n.perform(fmt.Sprint(q["f"]), fmt.Sprint(q["key"]), v, q["value"])
					_ = json.NewEncoder(c).Encode(map[string]any{"id": q["id"], "type": map[bool]string{true: "ok", false: "fail"}[ok], "value": value})
				}
			})
		}
	})
	return faultline.Lab{
		Systems: []clients.System{{
			Name: "fake", Ports: []cluster.Port{{Name: "client"}},
			Open: func(context.Context, clients.Target) (clients.Client, error) { return nil, os.ErrInvalid },
		}},
		Workloads:    []workloads.Workload{lock.Workload(), cache.Workload(), cacheaside.Workload(), election.Workload()},
		Faults:       []nemesis.Fault{pause.Fault(), client.Fault()},
		Environments: []clients.Environment{clients.Running(l.Addr().String())},
		Folder:       t.TempDir(),
	}
}

func relayed(bug, greeting string) string {
	return relayBug + "=" + bug + " GREETING=" + shell.Quote(greeting) + " exec " + shell.Quote(os.Args[0])
}

func TestRunsWithAProgram(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	const (
		old     = `{"operations":["acquire","release"],"lock":"exclusion-within-lease"}`
		plain   = `{"operations":["acquire","release"],"keep":true,"connects":true,"renews":false}`
		fenced  = `{"operations":["acquire","release"],"keep":true,"renews":false,"lock":"fenced-data"}`
		entries = `{"operations":["get","set","delete"],"keep":true,"expiry":"exact"}`
	)
	for name, c := range map[string]struct {
		workload, bug, greeting, faults string
		forever                         bool
		verdict                         checker.Verdict
		text                            string // an anomaly, or a part of the reason
	}{
		"paused holders": {"lock", "", plain, "pause:clients", false, checker.Invalid, "double-hold"},
		"fenced holders": {"lock", "", fenced, "pause:clients,client:cut,client:kill", false, checker.Valid, ""},
		"an old program": {"lock", "", old, "client:kill", false, checker.Valid, ""},
		"no lease":       {"lock", "", plain, "client:kill", true, checker.Invalid, "stuck-lock"},
		"a cache":        {"cache", "", entries, "none", false, checker.Valid, ""},
		"no expiry":      {"cache", "", entries, "none", true, checker.Invalid, "expired-read"},
		"cache-aside":    {"cache-aside", "", `{"operations":["read","write","load"]}`, "none", false, checker.Valid, ""},
		"no deletes":     {"cache-aside", "", entries, "none", true, checker.Invalid, "stale"},
		"an election":    {"election", "", `{"operations":["campaign","proclaim","resign","candidates"],"keep":true}`, "none", false, checker.Valid, ""},
		"a crash":        {"lock", "crash@release", old, "none", true, checker.Unknown, "the client program ended (exit status 3); its last output: out of ideas"},
		"garbage":        {"lock", "garbage@release", plain, "none", true, checker.Unknown, `printed "DEBUG here", which is not an answer`},
		"a hang":         {"lock", "hang@release", plain, "none", true, checker.Unknown, "it has never answered release within 1s"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test := faultline.Test{
				System: "fake", Client: relayed(c.bug, c.greeting), Workload: c.workload, Nemesis: c.faults, Nodes: 1, Time: 3 * time.Second, Seed: 1,
				Options: map[string]string{"timeout": "1s", "min-ok": "3"},
			}
			switch c.workload {
			case "lock":
				test.Options["ttl"], test.Options["hold"], test.Keys = "200ms", "40ms", 3
			case "election":
				test.Options["ttl"] = "200ms"
			}
			if c.bug != "" {
				test.Time = time.Hour // the run must end by itself
			}
			if strings.Contains(c.faults, "pause") {
				test.Time, test.Keys = 6*time.Second, 2
			}
			run, err := (&node{forever: c.forever}).lab(t).Run(t.Context(), test)
			if err != nil {
				t.Fatal(err)
			}
			got := run.Why()
			for _, a := range run.Anomalies {
				got += " " + a.Name
			}
			if run.Verdict != c.verdict || !strings.Contains(got, c.text) {
				t.Errorf("%v (%s), want %v (%s)", run.Verdict, got, c.verdict, c.text)
			}
		})
	}
}

func TestStderrIsStoredWithoutSecrets(t *testing.T) {
	t.Setenv("PGPASSWORD", "sesame")
	command := `echo "panic: $PGPASSWORD" >&2; ` + relayed("", `{"operations":["get","set","delete"]}`)
	run, err := (&node{}).lab(t).Run(t.Context(), faultline.Test{
		System: "fake", Client: command, Workload: "cache", Nemesis: "none", Nodes: 1, Time: 100 * time.Millisecond,
	}.WithSeed(0))
	if err != nil || len(run.Anomalies) > 0 {
		t.Fatal(err, run.Anomalies)
	}
	for file, want := range map[string]string{"clients.log": "panic: [removed]", "index.html": ", clients.log"} {
		b, err := os.ReadFile(run.Folder + "/" + file)
		if err != nil || !strings.Contains(string(b), want) {
			t.Errorf("%s lacks %s (%v)", file, want, err)
		}
	}
}

func TestDeclaredStalenessIsTheDefaultLevel(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		workload, operations, level string
		bound                       time.Duration
	}{
		{"cache", `"get","set","delete"`, "", 50 * time.Millisecond},
		{"cache", `"get","set","delete"`, "linearizable", 0},
		{"cache-aside", `"get","set","delete"`, "", 50 * time.Millisecond},
		{"cache-aside", `"read","write","load"`, "", 50 * time.Millisecond},
		{"cache-aside", `"read","write","load"`, "bounded-staleness:1ms", time.Millisecond},
	} {
		test := faultline.Test{
			System: "fake", Client: relayed("", `{"staleness":0.05,"operations":[`+c.operations+`]}`),
			Workload: c.workload, Nemesis: "none", Nodes: 1, Time: 100 * time.Millisecond,
		}.WithSeed(0)
		if c.level != "" {
			test.Options = map[string]string{"level": c.level}
		}
		run, err := (&node{}).lab(t).Run(t.Context(), test)
		if err != nil || run.Consistency == nil || run.Consistency.Level.Bound != c.bound {
			t.Errorf("%+v: %+v, %v", c, run.Consistency, err)
		}
	}
}

func TestReplayNeedsTheClientConfirmed(t *testing.T) {
	lab, dir := (&node{}).lab(t), t.TempDir()
	command := relayed("", `{"operations":["get","set","delete"]}`)
	run, err := lab.Run(t.Context(), faultline.Test{
		System: "fake", Client: command, Workload: "cache", Nemesis: "none", Nodes: 1, Time: 100 * time.Millisecond, Options: map[string]string{"client-dir": dir},
	}.WithSeed(0))
	if err != nil {
		t.Fatal(err)
	}
	for want, trust := range map[string]faultline.Trust{"repeat it with --client": {}, "repeat them: --opt client-dir=": {Client: command}} {
		if _, err := lab.OpenUntrusted(run.Folder, trust); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	again, err := lab.OpenUntrusted(run.Folder, faultline.Trust{Client: "other", Options: map[string]string{"client-dir": "."}})
	if err != nil || again.Test.Client != "other" || again.Test.Options["client-dir"] != "." {
		t.Errorf("%v, %v", again.Test, err)
	}
}

func TestBadClientSettings(t *testing.T) {
	lab := (&node{}).lab(t)
	type opts = map[string]string
	for want, test := range map[string]faultline.Test{
		"--opt client-image needs a client program": {Options: opts{"client-image": "x"}},
		"is not a folder":                             {Client: "x", Options: opts{"client-dir": "missing"}},
		"needs --on docker":                           {Client: "x", Options: opts{"client-packages": "python3"}},
		"checks only linearizable, or a bound":        {Client: relayed("", `{"operations":["get","set","delete"]}`), Options: opts{"level": "causal"}},
		"expected 0 to 3600 seconds":                  {Client: relayed("", `{"operations":["get"],"staleness":-1}`)},
		"expected a command":                          {Client: " "},
		"needs the program no-such-program, which is": {Client: "no-such-program"},
		"did not answer in time":                      {Client: "sleep 1000", Options: opts{"client-start": "100ms"}},
		"needs a cache with the operation cas":        {Client: relayed("", `{"operations":["get","set","delete"]}`), Options: opts{"strategy": "lease"}},
	} {
		test.System, test.Workload, test.Nemesis, test.Nodes = "fake", "cache-aside", "none", 1
		if _, err := lab.Run(t.Context(), test); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}
