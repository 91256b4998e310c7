// Package faultline connects your code to faultline's `--client`. It has no dependencies.
//
// Fill in Operations, a Lock, Cache, CacheAside, Counter or Election, and call its Serve. An error of an operation
// means that the outcome is unknown, unless it wraps ErrRefused. What the program prints goes to standard error.
package faultline

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"log"
	"maps"
	"math"
	"os"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// ErrRefused marks an operation that had no effect, and never will.
var ErrRefused = errors.New("refused")

// Cluster is the system under test.
type Cluster struct {
	URL                  string // the usual connection string
	Address              string // host:port of this program's node
	Addresses, Sentinels []string
	Master               string // the primary's name at the sentinels
	Options              map[string]string
	TTL                  time.Duration // for leases and session timeouts
	Timeout              time.Duration // the time limit of an operation
	// Lost reports that the current lock may be lost. Call it at once, from any goroutine.
	Lost func()
	// Stores has the servers by their names, such as "redis" and "postgres".
	Stores map[string]Store
}

// Store is one server of the system.
type Store struct {
	Address string // host:port
	URL     string
}

// Request contains the arguments of an operation. Each operation uses some of them.
type Request struct {
	Key, Owner, Candidate string
	Value                 string // an integer
	TTL, Wait             time.Duration
	Amount                int64 // of an increment
	Shared                bool  // the operation concerns a read lock
	Nested                bool  // the Owner already holds the lock, and will still hold it after this release
	// Lost is like Cluster.Lost, but has no effect after this Owner has released the lock.
	Lost func()
	// Fixture is what Operations.Setup has returned in this run, as JSON.
	Fixture json.RawMessage
}

// An Operation gets a Key and a small unique integer, both as Value and as Amount. It may return anything that JSON
// can express.
type Operation func(context.Context, Request) (any, error)

// Operations are any operations of an application. Faultline compares them with what they do one after the other.
// Three instances of the program run at once, so keep the state in the stores.
type Operations struct {
	// Connect is called once, before the first operation.
	Connect func(Cluster) error
	// Setup, if set, creates the data with which each run begins.
	Setup Operation
	// Observers are operations that show the state. They are also called at the end of each run.
	Operations, Observers map[string]Operation
	// Retried names the operations that their caller repeats after an unknown outcome.
	Retried []string
	// Ordered names the operations and observers in whose results the order of a list matters.
	Ordered []string
	// Final names the observers that count only at the end of a run.
	Final []string
	// AtLeastOnce names the operations that run again and again, as the worker of a queue does.
	AtLeastOnce []string
	// Recovery, if set, does what your timers do after a fault, such as handing out the jobs of a dead worker.
	Recovery Operation
	// SetClock, if set, gets as its value by how many seconds the instance's own clock must be ahead.
	SetClock Operation
	// Invariant, if set, reports at the end of each run whether the state is right.
	Invariant func(context.Context, Request) (bool, error)
	Library   string
}

// Serve performs faultline's operations until it closes standard input.
func (o Operations) Serve() {
	all := map[string]Operation{}
	maps.Copy(all, o.Operations)
	maps.Copy(all, o.Observers)
	first := message{
		"operations": slices.Sorted(maps.Keys(all)),
		"observers":  append([]string{}, slices.Sorted(maps.Keys(o.Observers))...),
		"retried":    o.Retried, "ordered": o.Ordered, "setup": o.Setup != nil, "invariant": o.Invariant != nil,
		"final": o.Final, "at_least_once": o.AtLeastOnce,
	}
	for field, hook := range map[string]Operation{"recovery": o.Recovery, "clock": o.SetClock} {
		if name := "(" + field + ")"; hook != nil {
			first[field], all[name] = name, hook
		}
	}
	serve(first, o.Library, o.Connect, func(ctx context.Context, f string, r Request) (any, error) {
		switch {
		case all[f] != nil:
			return all[f](ctx, r)
		case f == "setup":
			return o.Setup(ctx, r)
		}
		return o.Invariant(ctx, r)
	})
}

// Lock is a lock, a semaphore or a read-write lock. The program holds at most one at a time.
type Lock struct {
	// Promise is "exclusion" (the default), "exclusion-within-lease", or "fenced-data", which needs
	// Token.
	Promise string
	// Renews is true if the lease is renewed in the background. Otherwise a holder stops after TTL.
	Renews bool
	// Connect is called once, before the first operation.
	Connect func(Cluster) error
	// Acquire returns false if the lock is taken. It may instead block, even beyond the deadline.
	Acquire func(context.Context, Request) (bool, error)
	// Release is called once after each successful Acquire, even if the lock was lost.
	Release func(context.Context, Request) error
	// Token, if set, returns the fencing token of the lock that was just acquired.
	Token func() int64
	// Permits is how many owners may hold the lock at once. More than 1 makes it a semaphore.
	Permits int
	// AcquireShared, if set, takes the read lock of a read-write lock, and Acquire the write lock.
	AcquireShared func(context.Context, Request) (bool, error)
	// ReleaseShared releases a read lock. The default is Release.
	ReleaseShared func(context.Context, Request) error
	// Waits is true if Acquire waits for at most Wait, which is 0 unless the run has --opt acquire=wait.
	Waits bool
	// Reentrant is true if the holder may call Acquire again, with the same Owner. Each call gets its Release.
	Reentrant bool
	// Held, if set, returns whether the library still holds the lock. After false, the holder stops.
	Held func(context.Context, Request) (bool, error)
	// Library is the name and version of the library under test, for reports.
	Library string
}

func (l Lock) describe() message {
	first := message{
		"operations": []string{"acquire", "release"}, "lock": cmp.Or(l.Promise, "exclusion"),
		"renews": l.Renews, "waits": l.Waits, "shared": l.AcquireShared != nil, "reentrant": l.Reentrant,
	}
	if l.Held != nil {
		first["operations"] = []string{"acquire", "release", "held"}
	}
	if l.Permits != 0 {
		first["permits"] = l.Permits
	}
	return first
}

// Serve performs faultline's operations until it closes standard input.
func (l Lock) Serve() {
	var holder string
	serve(l.describe(), l.Library, l.Connect, func(ctx context.Context, f string, r Request) (any, error) {
		if f == "held" {
			if r.Owner != holder {
				return false, nil
			}
			return l.Held(ctx, r)
		}
		if f == "release" {
			if r.Owner != holder {
				return nil, fmt.Errorf("%w: this owner does not hold the lock", ErrRefused)
			}
			if !r.Nested {
				holder = ""
			}
			if r.Shared && l.ReleaseShared != nil {
				return nil, l.ReleaseShared(ctx, r)
			}
			return nil, l.Release(ctx, r)
		}
		acquire := l.Acquire
		if r.Shared {
			acquire = l.AcquireShared
		}
		ok, err := acquire(ctx, r)
		if err != nil {
			return nil, errors.Join(err, ctx.Err()) // an error at the deadline is no bug of the lock
		}
		if !ok {
			return nil, fmt.Errorf("%w: the lock is taken", ErrRefused)
		}
		if holder = r.Owner; l.Token == nil {
			return nil, nil
		}
		return l.Token(), nil
	})
}

// Cache is a cache, for the workload cache, or for cache-aside with a store that faultline keeps.
type Cache struct {
	// Expiry says when values expire: "not-late" (the default), "not-early", "exact", or "none" for
	// no promise.
	Expiry  string
	Connect func(Cluster) error
	// Get returns the key's value, or "" if it has none.
	Get func(context.Context, Request) (string, error)
	// Set sets the key to Value. With a TTL of 0, it does not expire.
	Set    func(context.Context, Request) error
	Delete func(context.Context, Request) error
	// Staleness is how long Get may still return a value that was replaced.
	Staleness time.Duration
	Library   string
}

// Serve performs faultline's operations until it closes standard input.
func (c Cache) Serve() {
	first := message{"operations": []string{"get", "set", "delete"}, "expiry": cmp.Or(c.Expiry, "not-late")}
	first["staleness"] = c.Staleness.Seconds()
	serve(first, c.Library, c.Connect, func(ctx context.Context, f string, r Request) (any, error) {
		switch f {
		case "set":
			return nil, c.Set(ctx, r)
		case "delete":
			return nil, c.Delete(ctx, r)
		}
		value, err := c.Get(ctx, r)
		return orNull(value), err
	})
}

// CacheAside is a store behind a cache, with your own strategy, for the workload cache-aside.
type CacheAside struct {
	Connect func(Cluster) error
	// Read reads through the cache, and Load from the store alone. They return "" for no value.
	Read, Load func(context.Context, Request) (string, error)
	// Write writes Value to the store, and updates or invalidates the cache.
	Write func(context.Context, Request) error
	// Staleness is how long Read may still return a value that was replaced.
	Staleness time.Duration
	Library   string
}

// Serve performs faultline's operations until it closes standard input.
func (c CacheAside) Serve() {
	first := message{"operations": []string{"read", "write", "load"}, "staleness": c.Staleness.Seconds()}
	serve(first, c.Library, c.Connect, func(ctx context.Context, f string, r Request) (any, error) {
		read := c.Read
		switch f {
		case "write":
			return nil, c.Write(ctx, r)
		case "load":
			read = c.Load
		}
		value, err := read(ctx, r)
		return orNull(value), err
	})
}

// Counter is a counter, for the workload counter.
type Counter struct {
	Connect func(Cluster) error
	// Increment adds Amount exactly once.
	Increment func(context.Context, Request) error
	// Count returns the sum, which is 0 for a new key.
	Count   func(context.Context, Request) (int64, error)
	Library string
}

// Serve performs faultline's operations until it closes standard input.
func (c Counter) Serve() {
	first := message{"operations": []string{"increment", "count"}}
	serve(first, c.Library, c.Connect, func(ctx context.Context, f string, r Request) (any, error) {
		if f == "count" {
			return c.Count(ctx, r)
		}
		return nil, c.Increment(ctx, r)
	})
}

// Election is a leader election. The program has at most one candidate at a time.
type Election struct {
	Connect func(Cluster) error
	// Campaign returns the candidate's term once it leads. If it still waits after Wait, Campaign
	// returns 0, and is called again.
	Campaign func(context.Context, Request) (int64, error)
	// Proclaim asks a server whether the candidate still leads.
	Proclaim func(context.Context, Request) (bool, error)
	// Resign removes the candidate, whether it leads, waits or is gone.
	Resign func(context.Context, Request) error
	// Candidates returns all candidates by term, from a linearizable read.
	Candidates func(context.Context, Request) (map[int64]string, error)
	Library    string
}

// Serve performs faultline's operations until it closes standard input.
func (e Election) Serve() {
	first := message{"operations": []string{"campaign", "proclaim", "resign", "candidates"}, "renews": true}
	serve(first, e.Library, e.Connect, func(ctx context.Context, f string, r Request) (any, error) {
		switch f {
		case "campaign":
			term, err := e.Campaign(ctx, r)
			return orNull(term), err
		case "proclaim":
			return e.Proclaim(ctx, r)
		case "resign":
			return nil, e.Resign(ctx, r)
		}
		names, err := e.Candidates(ctx, r)
		list := [][]any{}
		for _, term := range slices.Sorted(maps.Keys(names)) {
			list = append(list, []any{term, names[term]})
		}
		return list, err
	})
}

type message map[string]any

func orNull[T comparable](value T) any {
	if value == *new(T) {
		return nil
	}
	return value
}

func seconds(s float64) time.Duration { return time.Duration(math.Round(s * float64(time.Second))) }

// performer performs the operation f.
type performer func(ctx context.Context, f string, r Request) (any, error)

func serve(first message, library string, connect func(Cluster) error, perform performer) {
	in, out := json.NewDecoder(os.Stdin), &output{to: json.NewEncoder(os.Stdout)}
	fmt.Fprintln(os.Stdout) // the program may have printed half a line
	os.Stdout = os.Stderr
	var hello struct {
		Cluster
		TTL, Timeout float64
	}
	if err := in.Decode(&hello); err != nil {
		log.Fatalf("start this program with: faultline run --client (%v)", err)
	}
	first["keep"], first["connects"], first["library"] = true, true, library
	first["stacks"] = true
	out.answer(first)
	c := hello.Cluster
	c.TTL, c.Timeout, c.Lost = seconds(hello.TTL), seconds(hello.Timeout), func() { out.lose("") }
	if err := connect(c); err != nil {
		log.Fatalf("cannot connect: %v", err)
	}
	out.answer(message{"ready": true})
	for line, err := range Requests(in, out.tell) {
		id, f, r, malformed := parse(line)
		if err = cmp.Or(err, malformed); err != nil {
			log.Fatalf("cannot read the next operation: %v", err)
		}
		r.Lost = func() { out.lose(r.Owner) }
		if f != "held" && !r.Nested {
			out.begin(f, r.Owner)
		}
		ctx, cancel := context.WithTimeout(context.Background(), max(c.Timeout, 2*r.Wait))
		value, err := perform(ctx, f, r)
		cancel()
		switch {
		case err == nil:
			out.answer(message{"id": id, "type": "ok", "value": value})
		case errors.Is(err, ErrRefused):
			out.answer(message{"id": id, "type": "fail", "error": err.Error()})
		default:
			out.answer(message{"id": id, "type": "info", "error": err.Error()})
		}
	}
}

func parse(request json.RawMessage) (id int64, f string, r Request, err error) {
	var line struct {
		ID             int64
		F, Key         string
		Value, Fixture json.RawMessage
	}
	if err := json.Unmarshal(request, &line); err != nil {
		return 0, "", r, err
	}
	var v struct {
		Owner, Candidate string
		Value            int64
		TTL, Wait        float64
		Shared, Nested   bool
	}
	var into any = &v
	if !bytes.HasPrefix(line.Value, []byte("{")) {
		into = &v.Value
	}
	err = json.Unmarshal(line.Value, into)
	r = Request{Key: line.Key, Owner: v.Owner, Candidate: v.Candidate, Value: strconv.FormatInt(v.Value, 10), TTL: seconds(v.TTL), Wait: seconds(v.Wait)}
	r.Amount, r.Shared, r.Nested, r.Fixture = v.Value, v.Shared, v.Nested, line.Fixture
	return line.ID, line.F, r, err
}

// output owns standard output. It reports the loss of a lock once, and only after its grant.
type output struct {
	mu              sync.Mutex
	to              *json.Encoder
	owner           string
	acquiring, lost bool
}

func (o *output) begin(f, owner string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.owner, o.acquiring, o.lost = "", f == "acquire", false
	if o.acquiring {
		o.owner = owner
	}
}

func (o *output) answer(m message) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.send(m)
	if o.acquiring && m["type"] != "ok" {
		o.owner = ""
	}
	o.acquiring = false
	o.report()
}

// tell sends a message that is no answer to an operation.
func (o *output) tell(m map[string]any) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.send(m)
}

// lose notes that the owner has lost the lock; "" means the current owner.
func (o *output) lose(owner string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.lost = o.lost || owner == "" || owner == o.owner
	o.report()
}

func (o *output) report() {
	if o.lost && !o.acquiring && o.owner != "" {
		o.send(message{"lost": o.owner})
		o.owner = ""
	}
}

func (o *output) send(m message) {
	if err := o.to.Encode(m); err != nil {
		log.Fatalf("cannot answer: %v", err)
	}
}

// Requests yields faultline's operations until the input ends. Meanwhile it answers each question for a stack, with
// the lines at which the loop's body waits for a store. Only code that speaks the protocol without Serve needs it.
func Requests(in *json.Decoder, send func(map[string]any)) iter.Seq2[json.RawMessage, error] {
	return func(yield func(json.RawMessage, error) bool) {
		heading, _, _ := strings.Cut(string(debug.Stack()), "[")
		operations, done := make(chan json.RawMessage), make(chan struct{})
		defer close(done)
		var err error
		go func() {
			defer close(operations)
			err = readRequests(in, operations, done, func(number int64) {
				send(message{"stack": number, "frames": callersOfDriver(stackOf(heading))})
			})
		}()
		for line := range operations {
			if !yield(line, nil) {
				return
			}
		}
		if !errors.Is(err, io.EOF) {
			yield(nil, err)
		}
	}
}

func readRequests(in *json.Decoder, to chan<- json.RawMessage, done <-chan struct{}, sendStack func(int64)) error {
	for {
		var line json.RawMessage
		if err := in.Decode(&line); err != nil {
			return err
		}
		var question struct{ Stack int64 }
		if json.Unmarshal(line, &question) == nil && question.Stack != 0 {
			sendStack(question.Stack)
			continue
		}
		select {
		case to <- line:
		case <-done:
			return nil
		}
	}
}

// stackOf returns the frames of the goroutine with a heading such as "goroutine 7 ".
func stackOf(heading string) string {
	all := make([]byte, 4<<20) // enough for thousands of goroutines
	_, stack, _ := strings.Cut(string(all[:runtime.Stack(all, true)]), "\n"+heading)
	stack, _, _ = strings.Cut(stack, "\n\n")
	return stack
}

// framePattern matches a function with its file and its line.
var framePattern = regexp.MustCompile(`(.*)\n\t(.*):(\d+)`)

// callersOfDriver returns the frames of the main module, if they wait in a library or a socket.
func callersOfDriver(stack string) (own []message) {
	module := "main"
	if build, ok := debug.ReadBuildInfo(); ok {
		module = cmp.Or(build.Main.Path, module)
	}
	ownFunction := regexp.MustCompile(`^(main|` + regexp.QuoteMeta(module) + `)(_test)?[./]`)
	_, helper, _, _ := runtime.Caller(0)
	inDriver := false
	for _, frame := range framePattern.FindAllStringSubmatch(stack, -1) {
		function, file := frame[1], frame[2]
		isOwn := ownFunction.MatchString(function)
		// A library can wait for other goroutines too, as errgroup does.
		if file == helper || isOwn && !inDriver || own == nil && strings.HasPrefix(function, "sync.(*WaitGroup)") {
			break
		}
		host, _, hasPath := strings.Cut(function, "/")
		inDriver = inDriver || hasPath && strings.Contains(host, ".") || strings.HasPrefix(function, "net.")
		if isOwn {
			own = append(own, message{"file": strings.TrimPrefix(file, module+"/"), "line": json.Number(frame[3])})
		}
	}
	return own
}
