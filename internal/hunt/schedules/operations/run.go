package operations

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/checker/serial"
	"github.com/faultline-dev/faultline/clients/appdata"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/run/intercept/gate"
)

// shownKey stands for the key of a run in results and requests, so that runs can be compared.
const shownKey = "k"

// errHangs marks a run that has ended early, because an operation has not returned.
var errHangs = errors.New("did not return")

// A run is what follows one reset of the stores.
type run struct {
	*Tester

	key     string
	fixture json.RawMessage
	// otherFixture is nil unless the second key has had a setup of its own.
	otherFixture json.RawMessage
	began        time.Time
	// heldFor is added to the time limit of calls, since the gate may hold them.
	heldFor time.Duration
	// testTimeout, if not 0, is the time limit of the tested calls.
	testTimeout time.Duration
	// data are the stored data after the tested calls, if they were read.
	data serial.Data
	// unmoved names the data for which time has not passed.
	unmoved []string

	mu     sync.Mutex
	clock  int64
	ops    serial.Run
	killed [instances]bool
	// err is the first reason why the run shows nothing. After it, the run makes no further call.
	err error
}

func (r *run) fail(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.err = cmp.Or(r.err, err)
}

// clean removes the run's key and all secrets from a text.
func (r *run) clean(text string) string {
	text = strings.ReplaceAll(text, r.otherKey(), shownOtherKey)
	return r.secrets.Hide(strings.ReplaceAll(text, r.key, shownKey))
}

// generatedPart matches what differs between the keys of one kind: UUIDs, words with a digit, and long random words.
var generatedPart = regexp.MustCompile(`[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}|` +
	`[[:alnum:]]{20,}|[[:alnum:]]*\d[[:alnum:]]*`)

// kindOf returns the name of a key without its generated parts, such as "session:N".
func (r *run) kindOf(k storedKey) string {
	name := strings.ToValidUTF8(r.clean(strings.ReplaceAll(k.Name, r.otherKey(), r.key)), "?")
	return strings.Join(strings.Fields(generatedPart.ReplaceAllString(name, "N")), " ")
}

// ownCounters returns the keys that serve as sequences in this run.
func (r *run) ownCounters() []appdata.Key {
	all := slices.Clone(r.counters)
	for i := range all {
		all[i].Name = strings.ReplaceAll(all[i].Name, keyPlaceholder, r.key)
	}
	return all
}

// ask passes a call to its program. After an error, the next run has a new instance.
func (r *run) ask(ctx context.Context, c serial.Call) (appdata.Answer, error) {
	limit := r.timeout + r.heldFor
	if c.Role.Tested() && r.testTimeout > 0 {
		limit = r.testTimeout
	}
	if c.F == appdata.Setup && r.Program.HasSetup {
		limit = max(limit, storeTimeout) // it may migrate a database
	}
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if !r.running[c.Client] {
		return appdata.Answer{}, errors.New("the client program has ended in an earlier operation")
	}
	r.gate.Calling(c.Client, true)
	defer r.gate.Calling(c.Client, false)
	call := appdata.Call{F: c.F, Key: r.key, Value: c.Value, Fixture: r.fixture}
	if c.OtherKey {
		call = r.withOtherKey(call)
	}
	answer, err := r.programs.Call(limited, c.Client, call)
	if err == nil {
		return answer, nil
	}
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		err = fmt.Errorf("%s %w within %v (--opt timeout)", c.F, errHangs, limit-r.heldFor)
	}
	return answer, errors.Join(err, r.endProgram(c.Client))
}

// call performs and records a call. Two clients may call at the same time.
func (r *run) call(ctx context.Context, c serial.Call) serial.Op {
	return r.record(c, func() (serial.Outcome, string) {
		switch {
		case c.Role == serial.ListKeys:
			return serial.Returned, r.listKeys(ctx)
		case c.Role == serial.Recover:
			return r.letRecover(ctx, c)
		case c.Role == serial.Prepare && c.Client == serial.Stores:
			r.passTime(ctx, waitOf(c.F))
			return serial.Returned, "null"
		case c.Role == serial.Prepare && c.OtherKey:
			return r.setUpOtherKey(ctx, c), "null"
		case c.Role == serial.Expire:
			r.expireKind(ctx, c.F)
			return serial.Returned, "null"
		default:
			return r.callProgram(ctx, c)
		}
	})
}

// record adds a call to the run, with the times at which perform has begun and ended.
func (r *run) record(c serial.Call, perform func() (serial.Outcome, string)) serial.Op {
	r.mu.Lock()
	if r.err != nil {
		r.mu.Unlock()
		return serial.Op{Call: c, Outcome: serial.Raised}
	}
	r.clock++
	position := len(r.ops)
	r.ops = append(r.ops, serial.Op{Call: c, Begin: r.clock})
	r.mu.Unlock()

	outcome, text := perform()

	r.mu.Lock()
	defer r.mu.Unlock()
	r.clock++
	op := &r.ops[position]
	op.Outcome, op.Text, op.End = outcome, text, r.clock
	if c.Client != serial.Stores && !r.killed[c.Client] {
		r.gate.Note(gate.Entry{Client: c.Client, Outcome: fmt.Sprintf("%s %s", c.Name(), serial.Ending(*op))})
	}
	return *op
}

// errorMax limits a stored error, as in other histories.
const errorMax = 300

func (r *run) callProgram(ctx context.Context, c serial.Call) (serial.Outcome, string) {
	answer, err := r.ask(ctx, c)
	violation, isViolation := errors.AsType[*clientprogram.ProgramError](err)
	switch {
	case isViolation && violation.Fatal:
		r.fail(badinput.Mark(err))
	case ctx.Err() != nil:
		r.fail(ctx.Err())
	case errors.Is(err, errHangs):
		r.fail(err)
		return serial.Raised, serial.NoAnswer
	case err != nil: // the program has died, which its caller sees as an error
		answer.Error = err.Error()
	case answer.Type == "ok":
		var compact bytes.Buffer
		if json.Compact(&compact, answer.Value) != nil { // there is no value
			return serial.Returned, "null"
		}
		return serial.Returned, r.clean(compact.String())
	}
	text := fmt.Sprintf("%.*s", errorMax, strings.Join(strings.Fields(r.clean(answer.Error)), " "))
	if answer.Type == "fail" {
		return serial.Refused, text
	}
	return serial.Raised, cmp.Or(text, "error")
}

// kill ends a program in the middle of its call.
func (r *run) kill(client int) {
	r.mu.Lock()
	r.killed[client] = true
	r.mu.Unlock()
	r.fail(r.programs.Kill(client))
}

func (r *run) keys(ctx context.Context) []storedKey {
	keys, err := r.stores.keys(ctx)
	r.fail(err)
	return keys
}

// listKeys returns for each kind of keys whether all of them have an expiry.
func (r *run) listKeys(ctx context.Context) string {
	expires := map[string]bool{}
	for kind := range r.leases { // they are gone at the end of a serial run, but have had an expiry
		expires[kind] = true
	}
	for _, k := range r.keys(ctx) {
		kind := r.kindOf(k)
		others, seen := expires[kind]
		expires[kind] = k.Expires && (others || !seen)
	}
	text, err := json.Marshal(expires)
	r.fail(err)
	return string(text)
}

// expireKind lets the last key of a kind expire, if one has a time to live.
func (r *run) expireKind(ctx context.Context, kind string) {
	for _, k := range slices.Backward(r.keys(ctx)) {
		if k.TTL > 0 && r.kindOf(k) == kind {
			r.fail(k.expire(ctx))
			return
		}
	}
}

// callInTurn performs calls one after the other.
func (r *run) callInTurn(ctx context.Context, all []serial.Call) {
	for _, c := range all {
		r.call(ctx, c)
		r.gate.AwaitQuiet(ctx)
	}
}

func (r *run) pause(ctx context.Context, d time.Duration) {
	if d > 0 {
		r.fail(wait.Sleep(ctx, d))
	}
}

// runSerially performs the calls of a scenario one after the other, with the given order of its tested calls. pause is
// the time before each of these, and before the observers.
func (t *Tester) runSerially(ctx context.Context, c calls, pause time.Duration) (*run, error) {
	r, err := t.begin(ctx)
	if err != nil {
		return nil, err
	}
	r.callInTurn(ctx, c.prepare)
	for i := range c.tested {
		r.pause(ctx, pause)
		r.callInTurn(ctx, c.tested[i:i+1])
	}
	r.pause(ctx, pause)
	if c.readsData && r.err == nil {
		r.data = r.readData(ctx)
	}
	r.callInTurn(ctx, c.observe)
	return r, r.err
}

// sketch returns the outcomes of a run without their details.
func sketch(r serial.Run) string {
	var text strings.Builder
	for _, op := range r {
		if op.Role != serial.Prepare {
			fmt.Fprintln(&text, op.F, serial.Sketch(op))
		}
	}
	return text.String()
}
