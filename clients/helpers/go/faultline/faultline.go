// Package faultline connects your code to faultline's `--client`. It has no dependencies.
//
// Fill in a kind of client, such as Operations, Lock, Register or Workload, and call its Serve. An error of an operation
// means that the outcome is unknown, unless it wraps ErrRefused. What the program prints goes to standard error.
package faultline

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"iter"
	"log"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path"
	"reflect"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"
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
	// Workload is the name of the run's workload.
	Workload string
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
	// Old is the value that a compare-and-set expects.
	Old string
	// Argument is that of a Workload's operation.
	Argument JSON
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
	// IgnoredData names the tables and keys, such as "stats:*", that overlapping operations may leave unlike any
	// serial order.
	IgnoredData []string
	// Recovery, if set, does what your timers do after a fault, such as handing out the jobs of a dead worker.
	Recovery Operation
	// SetClock, if set, gets as its value by how many seconds the instance's own clock must be ahead.
	SetClock Operation
	// Invariant, if set, reports at the end of each run whether the state is right.
	Invariant func(context.Context, Request) (bool, error)
	Library   string
}

// Serve performs faultline's operations until it closes standard input.
func (o Operations) Serve() { Serve(o) }

func (o Operations) program() program {
	all := map[string]Operation{}
	maps.Copy(all, o.Operations)
	maps.Copy(all, o.Observers)
	p := newProgram("operations", o.Library, o.Connect, slices.Sorted(maps.Keys(all))...)
	maps.Copy(p.first, message{
		"observers": append([]string{}, slices.Sorted(maps.Keys(o.Observers))...),
		"retried":   o.Retried, "ordered": o.Ordered, "setup": o.Setup != nil, "invariant": o.Invariant != nil,
		"final": o.Final, "at_least_once": o.AtLeastOnce, "ignored_data": o.IgnoredData,
	})
	for field, hook := range map[string]Operation{"recovery": o.Recovery, "clock": o.SetClock} {
		if name := "(" + field + ")"; hook != nil {
			p.first[field], all[name] = name, hook
		}
	}
	p.perform = func(ctx context.Context, f string, r Request) (any, error) {
		switch {
		case all[f] != nil:
			return all[f](ctx, r)
		case f == "setup":
			return o.Setup(ctx, r)
		}
		return o.Invariant(ctx, r)
	}
	return p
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

// Serve performs faultline's operations until it closes standard input.
func (l Lock) Serve() { Serve(l) }

func (l Lock) program() program {
	p := newProgram("lock", l.Library, l.Connect, "acquire", "release")
	p.offer("held", l.Held != nil)
	maps.Copy(p.first, message{
		"lock": cmp.Or(l.Promise, "exclusion"), "renews": l.Renews, "waits": l.Waits,
		"shared": l.AcquireShared != nil, "reentrant": l.Reentrant,
	})
	if l.Permits != 0 {
		p.first["permits"] = l.Permits
	}
	p.perform = l.performer()
	return p
}

func (l Lock) performer() performer {
	var holder string
	return func(ctx context.Context, f string, r Request) (any, error) {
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
	}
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
func (c Cache) Serve() { Serve(c) }

func (c Cache) program() program {
	p := newProgram("cache cache-aside", c.Library, c.Connect, "get", "set", "delete")
	p.first["expiry"], p.first["staleness"] = cmp.Or(c.Expiry, "not-late"), c.Staleness.Seconds()
	p.perform = func(ctx context.Context, f string, r Request) (any, error) {
		switch f {
		case "set":
			return nil, c.Set(ctx, r)
		case "delete":
			return nil, c.Delete(ctx, r)
		}
		value, err := c.Get(ctx, r)
		return orNull(value), err
	}
	return p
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
func (c CacheAside) Serve() { Serve(c) }

func (c CacheAside) program() program {
	p := newProgram("cache-aside", c.Library, c.Connect, "read", "write", "load")
	p.first["staleness"] = c.Staleness.Seconds()
	p.perform = func(ctx context.Context, f string, r Request) (any, error) {
		read := c.Read
		switch f {
		case "write":
			return nil, c.Write(ctx, r)
		case "load":
			read = c.Load
		}
		value, err := read(ctx, r)
		return orNull(value), err
	}
	return p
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
func (c Counter) Serve() { Serve(c) }

func (c Counter) program() program {
	p := newProgram("counter", c.Library, c.Connect, "increment", "count")
	p.perform = func(ctx context.Context, f string, r Request) (any, error) {
		if f == "count" {
			return c.Count(ctx, r)
		}
		return nil, c.Increment(ctx, r)
	}
	return p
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
func (e Election) Serve() { Serve(e) }

func (e Election) program() program {
	p := newProgram("election", e.Library, e.Connect, "campaign", "proclaim", "resign", "candidates")
	p.first["renews"] = true
	p.perform = func(ctx context.Context, f string, r Request) (any, error) {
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
	}
	return p
}

// Register has keys with one value each, for the workload register.
type Register struct {
	Connect func(Cluster) error
	// Read returns the key's value, or "" if it has none. LocalRead, if set, reads this node's own copy.
	Read, LocalRead func(context.Context, Request) (string, error)
	Write           func(context.Context, Request) error
	// CAS, if set, writes Value if the key has the value Old. Otherwise it returns false.
	CAS     func(context.Context, Request) (bool, error)
	Library string
}

// Serve performs faultline's operations until it closes standard input.
func (c Register) Serve() { Serve(c) }

func (c Register) program() program {
	p := newProgram("register", c.Library, c.Connect, "read", "write")
	p.offer("cas", c.CAS != nil)
	p.offer("local-read", c.LocalRead != nil)
	p.perform = func(ctx context.Context, f string, r Request) (any, error) {
		read := c.Read
		switch f {
		case "write":
			return nil, c.Write(ctx, r)
		case "cas":
			var pair [2]json.Number
			r.Argument.Decode(&pair)
			r.Old, r.Value = pair[0].String(), pair[1].String()
			return c.CAS(ctx, r)
		case "local-read":
			read = c.LocalRead
		}
		value, err := read(ctx, r)
		return orNull(value), err
	}
	return p
}

// Set has sets of integers, for the workload set. Value is the element. It needs Contains or Elements, or both.
type Set struct {
	Connect     func(Cluster) error
	Add, Remove func(context.Context, Request) error
	Contains    func(context.Context, Request) (bool, error)
	Elements    func(context.Context, Request) ([]string, error)
	Library     string
}

// Serve performs faultline's operations until it closes standard input.
func (c Set) Serve() { Serve(c) }

func (c Set) program() program {
	p := newProgram("set", c.Library, c.Connect, "add", "remove", "contains")
	p.offer("elements", c.Elements != nil)
	p.perform = func(ctx context.Context, f string, r Request) (any, error) {
		switch {
		case f == "add":
			return nil, c.Add(ctx, r)
		case f == "remove":
			return nil, c.Remove(ctx, r)
		case f == "elements":
			return c.Elements(ctx, r)
		case c.Contains != nil:
			return c.Contains(ctx, r)
		}
		all, err := c.Elements(ctx, r)
		return slices.Contains(all, r.Value), err
	}
	return p
}

// Queue has queues of integers, for the workload queue.
type Queue struct {
	Connect func(Cluster) error
	Enqueue func(context.Context, Request) error
	// Dequeue removes and returns the oldest element, or "" at once if there is none.
	Dequeue func(context.Context, Request) (string, error)
	Library string
}

// Serve performs faultline's operations until it closes standard input.
func (c Queue) Serve() { Serve(c) }

func (c Queue) program() program {
	p := newProgram("queue", c.Library, c.Connect, "enqueue", "dequeue")
	p.perform = func(ctx context.Context, f string, r Request) (any, error) {
		if f == "enqueue" {
			return nil, c.Enqueue(ctx, r)
		}
		element, err := c.Dequeue(ctx, r)
		return orNull(element), err
	}
	return p
}

// A Step is a part of a transaction. F is "append", "w" or "r", and Value is 0 for a read.
type Step struct {
	F, Key string
	Value  int64
}

// Transactions use several keys. In the workload append, each key has a list; in rmw and long-fork, an integer.
type Transactions struct {
	Connect func(Cluster) error
	// Transact performs the steps in one transaction. It returns the results of the reads in their order, with nil
	// for a key that does not exist.
	Transact func(context.Context, []Step) ([]any, error)
	// Isolation is the level that the store promises. The default is "strict-serializable".
	Isolation, Library string
}

// Serve performs faultline's operations until it closes standard input.
func (c Transactions) Serve() { Serve(c) }

func (c Transactions) program() program {
	p := newProgram("append rmw long-fork", c.Library, c.Connect, "txn")
	p.first["isolation"] = c.Isolation
	p.perform = func(ctx context.Context, _ string, r Request) (any, error) {
		var asked [][3]JSON
		r.Argument.Decode(&asked)
		var steps []Step
		var reads []*JSON
		for i, s := range asked {
			steps = append(steps, Step{F: s[0].String(), Key: s[1].String(), Value: s[2].Int()})
			if s[0].String() == "r" {
				reads = append(reads, &asked[i][2])
			}
		}
		results, err := c.Transact(ctx, steps)
		if err == nil && len(results) != len(reads) {
			err = fmt.Errorf("the transaction has returned %d results for %d reads", len(results), len(reads))
		}
		for i := 0; i < len(reads) && err == nil; i++ {
			*reads[i], err = json.Marshal(results[i])
		}
		return asked, err
	}
	return p
}

// Bank has accounts, for the workload bank. Each function is one transaction.
type Bank struct {
	Connect func(Cluster) error
	// Open creates the accounts. It may be called again, and must not change accounts that exist.
	Open func(ctx context.Context, balances map[string]int64) error
	// Transfer returns false if `from` has less than the amount.
	Transfer func(ctx context.Context, from, to string, amount int64) (bool, error)
	// Balances returns the balance of each of these accounts that exists.
	Balances func(ctx context.Context, accounts []string) (map[string]int64, error)
	// Isolation is the level that the store promises. The default is "strict-serializable".
	Isolation, Library string
}

// Serve performs faultline's operations until it closes standard input.
func (c Bank) Serve() { Serve(c) }

func (c Bank) program() program {
	p := newProgram("bank", c.Library, c.Connect, "open", "transfer", "balances")
	p.first["isolation"] = c.Isolation
	p.perform = func(ctx context.Context, f string, r Request) (any, error) {
		switch f {
		case "open":
			var balances map[string]int64
			r.Argument.Decode(&balances)
			return nil, c.Open(ctx, balances)
		case "transfer":
			var v map[string]JSON
			r.Argument.Decode(&v)
			return c.Transfer(ctx, v["from"].String(), v["to"].String(), v["amount"].Int())
		}
		var accounts []string
		r.Argument.Decode(&accounts)
		found, err := c.Balances(ctx, accounts)
		balances := map[string]int64{} // a nil map would be null
		maps.Copy(balances, found)
		return balances, err
	}
	return p
}

// UniqueIDs is a generator of ids, for the workload unique-ids.
type UniqueIDs struct {
	Connect  func(Cluster) error
	Generate Operation
	Library  string
}

// Serve performs faultline's operations until it closes standard input.
func (c UniqueIDs) Serve() { Serve(c) }

func (c UniqueIDs) program() program {
	p := newProgram("unique-ids", c.Library, c.Connect, "generate")
	p.perform = func(ctx context.Context, _ string, r Request) (any, error) { return c.Generate(ctx, r) }
	return p
}

// JSON is an argument or a result. Its methods panic if it has another type. It is nil if there is none.
type JSON []byte

// Decode stores the value, as json.Unmarshal does. It panics if that rounds an integer, or skips an unexported field.
func (j JSON) Decode(into any) {
	if err := json.Unmarshal(j, into); err != nil && j != nil {
		panic(fmt.Sprintf("cannot read %s: %v", []byte(j), err))
	}
	if name := j.unexportedField(into); name != "" {
		panic(fmt.Sprintf("cannot read %.80s into the field %s; begin its name with a capital letter", []byte(j), name))
	}
	if _, isInteger := into.(*int64); isInteger || !hasLongNumber(j) {
		return
	}
	stored, _ := json.Marshal(into)
	for _, digits := range longNumber.FindAll(j, -1) {
		float, _ := strconv.ParseFloat(string(digits), 64)
		rounded, _ := json.Marshal(float)
		if bytes.Contains(stored, rounded) && !bytes.Contains(j, rounded) && !bytes.Contains(stored, digits) {
			panic(fmt.Sprintf("a float64 would lose digits of %s; decode it into an integer or a json.Number", digits))
		}
	}
}

// unexportedField returns a field of an object that json.Unmarshal skips although the struct has it, or "".
func (j JSON) unexportedField(into any) string {
	target := reflect.Indirect(reflect.ValueOf(into))
	if _, readsItself := into.(json.Unmarshaler); readsItself || target.Kind() != reflect.Struct {
		return ""
	}
	var fields map[string]JSON
	for i := range target.NumField() {
		field := target.Type().Field(i)
		if field.IsExported() || field.Anonymous || fields == nil && json.Unmarshal(j, &fields) != nil {
			continue
		}
		for name := range fields {
			if strings.EqualFold(name, field.Name) {
				return field.Name
			}
		}
	}
	return ""
}

// floatDigits is the length of 2^53, from which on a float64 rounds integers.
const floatDigits = 16

var longNumber = regexp.MustCompile(`\d{16,}`)

// hasLongNumber is much faster than longNumber.Match.
func hasLongNumber(text []byte) bool {
	digits := 0
	for _, c := range text {
		digits++
		if c < '0' || c > '9' {
			digits = 0
		}
		if digits == floatDigits {
			return true
		}
	}
	return false
}

// Int returns an integer, or 0 for null.
func (j JSON) Int() (n int64) {
	j.Decode(&n)
	return n
}

// String returns a string without its quotes, and any other value as JSON.
func (j JSON) String() string {
	text := string(j)
	if !strings.HasPrefix(text, `"`) {
		return text
	}
	if len(text) > 1 && !strings.Contains(text, `\`) {
		return text[1 : len(text)-1]
	}
	var unescaped string
	j.Decode(&unescaped)
	return unescaped
}

// MarshalJSON implements json.Marshaler.
func (j JSON) MarshalJSON() ([]byte, error) { return json.RawMessage(j).MarshalJSON() }

// UnmarshalJSON implements json.Unmarshaler.
func (j *JSON) UnmarshalJSON(text []byte) error {
	*j = bytes.Clone(text)
	return nil
}

// Random is the source of all choices of Workload.Generate, so that a seed gives the same operations again.
type Random struct {
	*rand.Rand

	used int64
}

// Unique returns a positive integer that no other operation of the run has.
func (r *Random) Unique() int64 {
	r.used++
	return r.used
}

// Op is an operation of a history. Workload.Step gets only F, Type, Argument and Result.
type Op struct {
	Index, Process int
	Node, F, Key   string
	// Type is "ok", "fail", or "info" if the outcome is unknown. End is then 0. Times are seconds.
	Type             string
	Start, End       float64
	Argument, Result JSON
}

// Anomaly is what Workload.Check has found.
type Anomaly struct {
	Name    string // such as "lost-write"
	Explain string // a sentence
	Ops     []Op   // those that show it
}

// Workload has your own operations, for the workload custom. Arguments, results and the model's state S are what JSON
// can express. Set either Step or Check. To check a recorded history, no other function is needed.
type Workload[S any] struct {
	Connect func(Cluster) error
	// Generate returns the name and the argument of an operation. It runs in an instance that has not connected.
	Generate   func(*Random) (f string, argument any)
	Operations map[string]Operation
	// Reads names the operations that change nothing. Final names the reads that each node performs on each key at the end.
	Reads, Final []string
	// ByKey is set if the operations on different keys never affect each other. Otherwise a run has only one key.
	ByKey bool
	// Step is a sequential model that begins with Initial. It returns the next state, and the right result. It may
	// change its copy of the state. If the outcome is unknown, the operation's Type is "info" and its Result is nil.
	// A result of the type map[T]struct{} matches a list in any order.
	Initial S
	Step    func(state S, op Op) (next S, result any)
	// Check judges the whole history.
	Check   func(history []Op) []Anomaly
	Library string
}

// Serve performs faultline's operations until it closes standard input.
func (w Workload[S]) Serve() { Serve(w) }

func (w Workload[S]) program() program {
	if (w.Step == nil) == (w.Check == nil) {
		log.Fatal("a Workload needs either Step or Check")
	}
	p := newProgram("custom", w.Library, w.Connect)
	if w.Connect == nil {
		p.connect = func(Cluster) error { return nil }
	}
	check := map[bool]string{true: "model", false: "history"}[w.Step != nil]
	p.first["custom"] = message{
		"check": check, "by_key": w.ByKey, "reads": w.Reads, "final": w.Final, "initial": 0, "numbered": true,
	}
	var history []Op
	m := sync.OnceValue(func() *model[S] { return newModel(w) })
	p.perform = func(ctx context.Context, f string, r Request) (_ any, err error) {
		if operation := w.Operations[f]; operation != nil {
			result, err := operation(ctx, r)
			if err != nil {
				return nil, err
			}
			return exact(result)
		}
		defer func() {
			if problem := recover(); problem != nil {
				err = fmt.Errorf("%spanic: %v", placeOfPanic(), problem)
			}
		}()
		switch f {
		case "(draw)":
			return w.draw(r.Argument)
		case "(step)":
			return m().explain(r.Argument)
		case "(steps)":
			return m().steps(r.Argument)
		case "(describe)":
			return m().describe(r.Argument), nil
		case "(record)":
			var more []Op
			err := json.Unmarshal(r.Argument, &more)
			history = append(history, more...)
			return nil, err
		case "(check)":
			return w.check(slices.Clone(history)), nil
		}
		return nil, fmt.Errorf("the Workload has no operation %q", f)
	}
	return p
}

// placeOfPanic returns the line of your code that is panicking, such as "model.go:12: ", or "".
func placeOfPanic() string {
	_, helper, _, _ := runtime.Caller(0)
	_, stack, _ := strings.Cut(string(debug.Stack()), "\npanic(")
	for _, frame := range framePattern.FindAllStringSubmatch(stack, -1)[1:] {
		switch function, file := frame[1], frame[2]; {
		case strings.Contains(function, ".program."): // the call that the helper answers
			return ""
		case file != helper && !strings.HasPrefix(function, "runtime."):
			return path.Base(file) + ":" + frame[3] + ": "
		}
	}
	return ""
}

func (w Workload[S]) draw(argument JSON) (_ message, err error) {
	if w.Generate == nil {
		return nil, errors.New("a run needs the function Generate")
	}
	var wanted struct {
		Seed          uint64
		Count, Unique int64
	}
	argument.Decode(&wanted)
	random := &Random{Rand: rand.New(rand.NewPCG(wanted.Seed, 0)), used: wanted.Unique} //nolint:gosec // it must repeat
	drawn := make([][2]any, wanted.Count)
	for i := 0; i < len(drawn) && err == nil; i++ {
		f, value := w.Generate(random)
		drawn[i][0] = f
		drawn[i][1], err = exact(value)
	}
	return message{"operations": drawn, "unique": random.used}, err
}

// exact returns a value as JSON, or an error if that would lose its data.
func exact(value any) (JSON, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return nil, fmt.Errorf("JSON cannot express %.80s: %w", fmt.Sprint(value), err)
	}
	v := reflect.Indirect(reflect.ValueOf(value))
	isEmptied := v.Kind() == reflect.Struct && v.NumField() > 0 && string(text) == "{}"
	if isEmptied && !slices.ContainsFunc(reflect.VisibleFields(v.Type()), reflect.StructField.IsExported) {
		return nil, fmt.Errorf("JSON cannot express %+v; use exported fields", value)
	}
	if bytes.Count(text, []byte(`\ufffd`)) > bytes.Count(text, []byte(`\\ufffd`)) { // it replaces each invalid byte
		return nil, fmt.Errorf("JSON cannot express %.80q, which is not UTF-8; use []byte", fmt.Sprint(value))
	}
	return text, nil
}

// A model performs the steps of a Workload. Two states get one number only if a step cannot tell them apart.
type model[S any] struct {
	step func(S, Op) (S, any)
	// isFlat is set if == compares the states, and an assignment copies them. Other states are kept as JSON.
	isFlat bool
	states []any
	// numbers has the states by their hash, so that it can grow without reading them again.
	numbers map[uint64]int
	seed    maphash.Seed
	bytes   int
	calls   []call
}

// A call is an operation for a model.
type call struct {
	Op

	// text is the result if that is a string.
	text   string
	isText bool
}

const (
	// slice is the time after which a model answers the steps so far, so that faultline's limit applies to a single step.
	slice = time.Second
	// stateBytes is about what the tables need for a state.
	stateBytes = 100
)

func newModel[S any](w Workload[S]) *model[S] {
	m := &model[S]{step: w.Step, isFlat: isFlat(reflect.TypeFor[S]()), numbers: map[uint64]int{}, seed: maphash.MakeSeed()}
	initial := w.Initial
	var copied S
	text, err := json.Marshal(initial)
	if !m.isFlat && err == nil && json.Unmarshal(text, &copied) == nil && fmt.Sprint(copied) == fmt.Sprint(initial) {
		initial = copied // an empty list may have become nil, or a number in an interface a float64
	}
	m.number(initial)
	return m
}

func isFlat(t reflect.Type) bool {
	switch kind := t.Kind(); kind {
	case reflect.Array:
		return isFlat(t.Elem())
	case reflect.Struct:
		for i := range t.NumField() {
			if !isFlat(t.FieldByIndex([]int{i}).Type) {
				return false
			}
		}
		return true
	default:
		return kind == reflect.String || kind >= reflect.Bool && kind <= reflect.Uintptr
	}
}

func (m *model[S]) number(state S) int {
	var name any = state
	if !m.isFlat {
		var copied S
		text, err := json.Marshal(state)
		if err != nil || json.Unmarshal(text, &copied) != nil || !reflect.DeepEqual(state, copied) {
			panic(fmt.Sprintf("JSON cannot express the state %+v; use exported fields with concrete types, "+
				"and integers for times", state))
		}
		name = storedState{string(text), sharingOf(state)}
	}
	hash := maphash.Comparable(m.seed, name)
	number, known := m.numbers[hash]
	if !known || m.states[number] != name {
		number = len(m.states)
		m.states, m.numbers[hash] = append(m.states, name), number
		m.bytes += stateBytes + sizeOf(reflect.ValueOf(name))
	}
	return number
}

// sizeOf returns about the bytes of a flat value.
func sizeOf(v reflect.Value) (size int) {
	switch v.Kind() {
	case reflect.String:
		return v.Len()
	case reflect.Struct:
		for i := range v.NumField() {
			size += sizeOf(v.FieldByIndex([]int{i}))
		}
		return size
	default:
		return int(v.Type().Size())
	}
}

// state returns a copy of a state.
func (m *model[S]) state(number int) (state S) {
	if m.isFlat {
		state, _ = m.states[number].(S)
		return state
	}
	stored, _ := m.states[number].(storedState)
	_ = json.Unmarshal([]byte(stored.text), &state) // number has tried that
	if stored.sharing != "" {
		share(&state, stored.sharing)
	}
	return state
}

// A storedState is a state as JSON. JSON alone would separate two pointers to one value.
type storedState struct{ text, sharing string }

func (s storedState) String() string { return s.text }

// sharingOf returns a number for each pointer and map in a state, which is the same for those that are identical. It
// returns "" if all differ.
func sharingOf[S any](state S) string {
	type identity struct {
		address uintptr
		of      reflect.Type
	}
	numbers, list := map[identity]int{}, []string{}
	eachReference(reflect.ValueOf(&state).Elem(), func(v reflect.Value) (reflect.Value, bool) {
		id := identity{v.Pointer(), v.Type()}
		_, isRepeated := numbers[id]
		if !isRepeated {
			numbers[id] = len(numbers)
		}
		list = append(list, strconv.Itoa(numbers[id]))
		return v, isRepeated
	})
	if len(list) == len(numbers) {
		return ""
	}
	return strings.Join(list, " ")
}

// share makes those pointers and maps of a copy identical to which sharingOf has given one number.
func share[S any](state *S, sharing string) {
	var firsts []reflect.Value
	list := strings.Fields(sharing)
	eachReference(reflect.ValueOf(state).Elem(), func(v reflect.Value) (reflect.Value, bool) {
		number, _ := strconv.Atoi(list[0])
		list = list[1:]
		isRepeated := number < len(firsts)
		if !isRepeated {
			firsts = append(firsts, v)
		}
		return firsts[number], isRepeated
	})
}

// eachReference visits the pointers and maps in a value that can be set, always in the same order. If one is repeated,
// eachReference replaces it by its first occurrence, and does not look inside again.
func eachReference(v reflect.Value, visit func(reflect.Value) (first reflect.Value, isRepeated bool)) {
	kind := v.Kind()
	if !v.CanSet() || isFlat(v.Type()) || v.IsZero() {
		return
	}
	if kind == reflect.Pointer || kind == reflect.Map {
		if first, isRepeated := visit(v); isRepeated {
			v.Set(first)
			return
		}
	}
	inCopy := func(part reflect.Value) reflect.Value { // for the parts that cannot be set in place
		copied := reflect.New(part.Type()).Elem()
		copied.Set(part)
		eachReference(copied, visit)
		return copied
	}
	switch {
	case kind == reflect.Pointer:
		eachReference(v.Elem(), visit)
	case kind == reflect.Interface:
		v.Set(inCopy(v.Elem()))
	case kind == reflect.Struct:
		for i := range v.NumField() {
			eachReference(v.FieldByIndex([]int{i}), visit)
		}
	case (kind == reflect.Slice || kind == reflect.Array) && !isFlat(v.Type().Elem()):
		for i := range v.Len() {
			eachReference(v.Index(i), visit)
		}
	case kind == reflect.Map && !isFlat(v.Type().Elem()):
		keys := map[string]reflect.Value{}
		for _, key := range v.MapKeys() {
			keys[fmt.Sprintf("%#v", key)] = key
		}
		for _, name := range slices.Sorted(maps.Keys(keys)) {
			v.SetMapIndex(keys[name], inCopy(v.MapIndex(keys[name])))
		}
	}
}

// callOf returns the operation with a name, an argument, and a result unless its outcome is unknown.
func callOf(parts []JSON) call {
	c := call{Op: Op{F: parts[0].String(), Argument: parts[1], Type: "info"}}
	if len(parts) > 2 {
		c.Type, c.Result = "ok", parts[2]
		c.text, c.isText = c.Result.String(), c.Result[0] == '"'
	}
	return c
}

// A batch is the argument of the call "(steps)".
type batch struct {
	First      int
	Operations [][]JSON
	pairs      []int
}

// batchOf reads the last field itself, since encoding/json needs longer for a number than most models for a step.
func batchOf(argument JSON) (b batch, _ error) {
	const field = `,"steps":[`
	text := string(argument)
	start := strings.LastIndex(text, field)
	if start < 0 {
		return b, fmt.Errorf("the request %.80s has no steps", text)
	}
	b.pairs = make([]int, 0, strings.Count(text[start:], ","))
	for number := range strings.SplitSeq(strings.TrimRight(text[start+len(field):], "]}"), ",") {
		n, err := strconv.Atoi(number)
		if err != nil {
			return b, err
		}
		b.pairs = append(b.pairs, n)
	}
	err := json.Unmarshal([]byte(text[:start]+"}"), &b)
	return b, err
}

func (m *model[S]) steps(argument JSON) (message, error) {
	b, err := batchOf(argument)
	if err != nil {
		return nil, err
	}
	m.calls, m.bytes = m.calls[:b.First], 0
	for _, parts := range b.Operations {
		m.calls = append(m.calls, callOf(parts))
	}
	next, results := make([]int, 0, len(b.pairs)/2), map[int]JSON{}
	var isLate atomic.Bool // reading the clock would take as long as a small step
	defer time.AfterFunc(slice, func() { isLate.Store(true) }).Stop()
	for pair := range slices.Chunk(b.pairs, 2) {
		c := &m.calls[pair[1]]
		after, right := m.step(m.state(pair[0]), c.Op)
		text, isText := right.(string)
		isCompared := isText && c.isText && utf8.ValidString(text) // faultline compares all other results
		if c.Result != nil && !isCompared {
			result, err := resultOf(right, c.Result)
			if err != nil {
				return nil, err
			}
			if !bytes.Equal(result, c.Result) {
				results[len(next)] = result
			}
		}
		number := -1
		if !isCompared || text == c.text {
			number = m.number(after)
		}
		next = append(next, number)
		if isLate.Load() {
			break
		}
	}
	return message{"next": next, "results": results, "bytes": m.bytes}, nil
}

// resultOf returns a model's result as JSON. It marks a set, so that faultline ignores the order of the recorded list.
func resultOf(right any, recorded JSON) (JSON, error) {
	v := reflect.ValueOf(right)
	isEmptyList := v.Kind() == reflect.Slice && v.IsNil() && string(recorded) == "[]"
	if isEmptyList || v.Kind() == reflect.Map && v.IsNil() && string(recorded) == "{}" { // JSON would have null
		return recorded, nil
	}
	if v.Kind() != reflect.Map || v.Type().Elem() != reflect.TypeFor[struct{}]() || !bytes.HasPrefix(recorded, []byte("[")) {
		return exact(right)
	}
	elements := []any{}
	for _, key := range v.MapKeys() {
		elements = append(elements, key.Interface())
	}
	slices.SortFunc(elements, func(a, b any) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	return exact(message{"(set)": elements})
}

func (m *model[S]) explain(argument JSON) (answers [][2]any, _ error) {
	var questions [][]JSON
	if err := json.Unmarshal(argument, &questions); err != nil {
		return nil, err
	}
	for _, q := range questions {
		c := callOf(q[1:])
		after, right := m.step(m.state(int(q[0].Int())), c.Op)
		result, err := resultOf(right, c.Result)
		if err != nil {
			return nil, err
		}
		answers = append(answers, [2]any{m.number(after), result})
	}
	return answers, nil
}

func (m *model[S]) describe(argument JSON) (texts []string) {
	var numbers []int
	argument.Decode(&numbers)
	for _, number := range numbers {
		texts = append(texts, fmt.Sprintf("%.1000s", cmp.Or(fmt.Sprintf("%+v", m.states[number]), `""`)))
	}
	return texts
}

func (w Workload[S]) check(history []Op) []message {
	found := []message{}
	for _, a := range w.Check(history) {
		var indexes []int
		for _, op := range a.Ops {
			indexes = append(indexes, op.Index)
		}
		found = append(found, message{"name": a.Name, "explain": a.Explain, "ops": indexes})
	}
	return found
}

// A Client is one of the types that have the method Serve, such as a Lock, a Register or a Workload.
type Client interface{ program() program }

// Serve performs faultline's operations until it closes standard input, with the client that has the run's workload.
func Serve(client Client, others ...Client) {
	out := os.Stdout
	fmt.Fprintln(out) // the program may have printed half a line
	os.Stdout = os.Stderr
	if err := ServeOn(context.Background(), os.Stdin, out, client, others...); err != nil {
		log.Fatal(err)
	}
}

// A program is a client as the protocol sees it.
type program struct {
	workloads []string
	first     message
	connect   func(Cluster) error
	perform   performer
}

func newProgram(workloads, library string, connect func(Cluster) error, operations ...string) program {
	first := message{"operations": append([]string{}, operations...), "library": library}
	return program{workloads: strings.Fields(workloads), first: first, connect: connect}
}

func (p program) offer(operation string, has bool) {
	if operations, _ := p.first["operations"].([]string); has {
		p.first["operations"] = append(operations, operation)
	}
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

// pipeBytes is what a pipe holds on Linux.
const pipeBytes = 64 << 10

// ServeOn is like Serve, for a client that runs in faultline's own process, as in a Go test. It returns at the end of
// the input. The contexts of all operations derive from ctx.
func ServeOn(ctx context.Context, from io.Reader, to io.Writer, client Client, others ...Client) error {
	all := []program{client.program()}
	for _, c := range others {
		all = append(all, c.program())
	}
	in, out := bufio.NewReaderSize(from, pipeBytes), &output{to: json.NewEncoder(to)}
	var hello struct {
		Cluster
		TTL, Timeout float64
		Probe        bool
	}
	first, err := in.ReadBytes('\n')
	if err = cmp.Or(err, json.Unmarshal(first, &hello)); err != nil {
		return fmt.Errorf("start this program with: faultline run --client (%w)", err)
	}
	p := all[max(0, slices.IndexFunc(all, func(p program) bool { return slices.Contains(p.workloads, hello.Workload) }))]
	p.first["keep"], p.first["connects"], p.first["stacks"], p.first["cancels"] = true, true, true, true
	if err := out.answer(p.first); err != nil {
		return err
	}
	c := hello.Cluster
	c.TTL, c.Timeout, c.Lost = seconds(hello.TTL), seconds(hello.Timeout), func() { out.lose("") }
	if !hello.Probe { // the addresses of a probe lead nowhere
		if err := p.connect(c); err != nil {
			return fmt.Errorf("cannot connect: %w", err)
		}
		if err := out.answer(message{"ready": true}); err != nil {
			return err
		}
	}
	return p.serve(ctx, in, out, c.Timeout)
}

// serve performs one operation after the other.
func (p program) serve(ctx context.Context, in *bufio.Reader, out *output, timeout time.Duration) error {
	var latest atomic.Pointer[context.CancelFunc]
	giveUp := func() {
		if cancel := latest.Load(); cancel != nil {
			(*cancel)()
		}
	}
	for line, err := range requests(in, out, giveUp) {
		id, f, r, malformed := parse(line)
		if err = cmp.Or(err, malformed); err != nil {
			return fmt.Errorf("cannot read the next operation: %w", err)
		}
		r.Lost = func() { out.lose(r.Owner) }
		if f != "held" && !r.Nested {
			out.begin(f, r.Owner)
		}
		limited, cancel := context.WithTimeout(ctx, max(timeout, 2*r.Wait))
		latest.Store(&cancel)
		value, err := p.perform(limited, f, r)
		cancel()
		answer := message{"id": id, "type": "ok", "value": value}
		switch {
		case errors.Is(err, ErrRefused):
			answer = message{"id": id, "type": "fail", "error": err.Error()}
		case err != nil:
			answer = message{"id": id, "type": "info", "error": err.Error()}
		}
		if err := out.answer(answer); err != nil {
			return err
		}
	}
	return nil
}

// stepsPattern matches a call "(steps)" up to its argument, which is too long to be read once more.
var stepsPattern = regexp.MustCompile(`^\{"id":(\d+),"f":"\(steps\)","value":`)

func parse(request json.RawMessage) (id int64, f string, r Request, err error) {
	const longestHead = 64
	if head := stepsPattern.FindSubmatch(request[:min(len(request), longestHead)]); head != nil {
		id, err = strconv.ParseInt(string(head[1]), 10, 64)
		argument := bytes.TrimSuffix(bytes.TrimSpace(request[len(head[0]):]), []byte("}"))
		return id, "(steps)", Request{Argument: JSON(argument)}, err
	}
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
	_ = json.Unmarshal(line.Value, into) // a value of another form is only in Argument
	r = Request{Key: line.Key, Owner: v.Owner, Candidate: v.Candidate, Value: strconv.FormatInt(v.Value, 10), TTL: seconds(v.TTL), Wait: seconds(v.Wait)}
	r.Amount, r.Shared, r.Nested, r.Fixture = v.Value, v.Shared, v.Nested, line.Fixture
	r.Argument = JSON(line.Value)
	return line.ID, line.F, r, nil
}

// output sends all messages to faultline. It reports the loss of a lock once, and only after its grant.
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

func (o *output) answer(m message) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if err := o.to.Encode(m); err != nil {
		return fmt.Errorf("cannot answer: %w", err)
	}
	if o.acquiring && m["type"] != "ok" {
		o.owner = ""
	}
	o.acquiring = false
	o.report()
	return nil
}

// tell sends a message that is no answer to an operation.
func (o *output) tell(m message) {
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

// send can fail only if faultline no longer listens. The next answer reports that.
func (o *output) send(m message) { _ = o.to.Encode(m) }

// requests yields faultline's operations until the input ends. Meanwhile it answers each question for a stack, with
// the lines at which the loop's body waits for a store. It calls giveUp when faultline cancels the operation.
func requests(in *bufio.Reader, out *output, giveUp func()) iter.Seq2[json.RawMessage, error] {
	return func(yield func(json.RawMessage, error) bool) {
		heading, _, _ := strings.Cut(string(debug.Stack()), "[")
		operations, done := make(chan json.RawMessage), make(chan struct{})
		defer close(done)
		var err error
		go func() {
			defer close(operations)
			err = readRequests(in, operations, done, giveUp, func(number int64) {
				out.tell(message{"stack": number, "frames": callersOfDriver(stackOf(heading))})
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

func readRequests(in *bufio.Reader, to chan<- json.RawMessage, done <-chan struct{}, giveUp func(), sendStack func(int64)) error {
	for {
		line, err := in.ReadBytes('\n')
		if err != nil {
			return err
		}
		if string(bytes.TrimSpace(line)) == `{"cancel":true}` {
			giveUp()
			continue
		}
		var question struct{ Stack int64 }
		if bytes.Contains(line, []byte(`"stack"`)) && json.Unmarshal(line, &question) == nil && question.Stack != 0 {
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
