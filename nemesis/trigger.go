package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/cluster"
)

// A Trigger makes a step start at an event. The step waits for it from Step.At on. Exactly one of Before,
// After, Message, Log, Leader, Started, Ended, Recovered, Request, Reply, Holder, Rival and Returned is set.
type Trigger struct {
	// Before and After name a file operation, such as cluster.CallRename, on files that match Path (see
	// cluster.FileCall). The node's thread waits there until the fault has started.
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
	Path   string `json:"path,omitempty"`
	// Message selects the n-th message on a new connection between Node and another node. Node is cut off
	// from then until the fault has started. cluster.MessageTrap explains Half and Port.
	Message int  `json:"message,omitempty"`
	Half    bool `json:"half,omitempty"`
	Port    int  `json:"port,omitempty"`
	// Log is a regular expression for a new line in a node's log.
	Log string `json:"log,omitempty"`
	// Leader is set for a change of the leader.
	Leader bool `json:"leader,omitempty"`
	// Started, Ended and Recovered name another step. Ended means that its fault has been reverted, and
	// Recovered that its nodes also respond again.
	Started   string `json:"started,omitempty"`
	Ended     string `json:"ended,omitempty"`
	Recovered string `json:"recovered,omitempty"`
	// Node limits file operations and log lines to one node, to the "leader" or to the "followers", as
	// they are when the step begins to wait.
	Node string `json:"node,omitempty"`
	// Count selects the n-th event at one node; 0 means the first.
	Count int `json:"count,omitempty"`
	// Delay is the time between the event and the start of the fault, such as "50ms". With a delay, no
	// thread waits.
	Delay string `json:"delay,omitempty"`
	// Request names a client's request, such as DEL, which then waits until the fault has started. Reply does
	// the same after the server has executed it, or names a push. Op limits both to one kind of operation.
	Request string `json:"request,omitempty"`
	Reply   string `json:"reply,omitempty"`
	Op      string `json:"op,omitempty"`
	// Holder is set for a client that has checked its lock, and is about to write.
	Holder bool `json:"holder,omitempty"`
	// Rival and Returned end a step that has begun at a client. Returned means that the client's operation
	// has returned, such as after its own timeout.
	Rival    string `json:"rival,omitempty"`
	Returned bool   `json:"returned,omitempty"`
}

// Trap returns the trap for a trigger at a file operation. ok is false for other triggers, and for nil.
func (t *Trigger) Trap() (_ cluster.Trap, ok bool) {
	if t == nil {
		return cluster.Trap{}, false
	}
	call := cluster.FileCall{Op: cmp.Or(t.Before, t.After), Path: t.Path}
	return cluster.Trap{FileCall: call, After: t.After != "", Count: t.Count}, call.Op != ""
}

// String describes the event, such as "after the rename of *.tmp".
func (t *Trigger) String() string {
	var text string
	switch trap, file := t.Trap(); {
	case file:
		when := map[bool]string{false: "before", true: "after"}[trap.After]
		text = fmt.Sprintf("%s %s %s", when, trap.Op, cmp.Or(t.Path, "*"))
	case t.AtClient() || t.endsRequest():
		text = t.requestWords()
	case t.Message > 0:
		text = t.messageWords()
	case t.Log != "":
		text = fmt.Sprintf("after the log line %q", t.Log)
	case t.Leader:
		text = "after a change of the leader"
	case t.Started != "":
		text = "after the start of " + t.Started
	case t.Recovered != "":
		text = "after the recovery from " + t.Recovered
	default:
		text = "after the end of " + t.Ended
	}
	if t.Count > 1 {
		text += fmt.Sprintf(" (number %d)", t.Count)
	}
	if t.Node != "" {
		text += " at " + t.Node
	}
	return strings.TrimSpace(t.Delay + " " + text)
}

// step returns the ID of the step that the trigger waits for, or "".
func (t *Trigger) step() string {
	if t == nil {
		return ""
	}
	return cmp.Or(t.Started, t.Ended, t.Recovered)
}

func (t *Trigger) delay() (time.Duration, error) { return time.ParseDuration(cmp.Or(t.Delay, "0")) }

// check returns an error if the trigger cannot fire in a cluster with these nodes.
func (t *Trigger) check(nodes []string) error {
	events := 0
	for _, set := range []bool{
		t.Before != "", t.After != "", t.Log != "", t.Leader, t.Started != "", t.Ended != "", t.Recovered != "",
		t.Request != "", t.Reply != "", t.Holder, t.Rival != "", t.Returned, t.Message != 0,
	} {
		if set {
			events++
		}
	}
	trap, file := t.Trap()
	ops := []string{cluster.CallCreate, cluster.CallWrite, cluster.CallSync, cluster.CallRename, cluster.CallDelete}
	_, badPath := path.Match(t.Path, "")
	_, badLog := regexp.Compile(t.Log)
	switch delay, badDelay := t.delay(); {
	case events != 1:
		return errors.New("expected exactly one of before, after, log, leader, started, ended, recovered, request, reply, holder and message")
	case file && !slices.Contains(ops, trap.Op):
		return fmt.Errorf("unknown file operation %q; expected one of %s", trap.Op, strings.Join(ops, ", "))
	case badPath != nil || strings.HasPrefix(t.Path, "/") || t.Path != "" && !file:
		return fmt.Errorf("path %q: expected a pattern relative to the data folder, such as wal/*.tmp, together with before or after", t.Path)
	case badLog != nil:
		return fmt.Errorf("log: %w", badLog)
	case badDelay != nil || delay < 0:
		return fmt.Errorf("delay %q: expected a duration like 50ms", t.Delay)
	case t.Count < 0 || t.Count > 1 && t.step() != "":
		return fmt.Errorf("count %d: expected a positive number, for an event that can happen several times", t.Count)
	case t.Node != "" && (!file && t.Log == "" && t.Message == 0 || !slices.Contains(append([]string{"leader", "followers"}, nodes...), t.Node)):
		return fmt.Errorf("node %q: expected leader, followers or one of %s, together with before, after, message or log", t.Node, strings.Join(nodes, ", "))
	}
	return t.checkMessage()
}

// checkTrigger returns an error if the step's trigger is invalid, or does not fit its fault.
func (s Step) checkTrigger(f Fault, nodes []string) error {
	if _, file := s.When.Trap(); f.Calls && (!file || s.When.Delay != "" || len(s.Targets) > 0) {
		return fmt.Errorf(`%s acts on one file operation: use it in a schedule, without targets and delay, like {fault: "%s", when: {before: sync}, for: 1s}`, f.Name, s.Spec())
	}
	if err := s.checkRequests(f); err != nil {
		return err
	}
	if err := s.checkUntil(nodes); err != nil {
		return fmt.Errorf("until: %w", err)
	}
	if s.When == nil {
		return nil
	}
	if s.After != "" {
		return errors.New(`set either "after" or "when"`)
	}
	if err := s.When.check(nodes); err != nil {
		return fmt.Errorf("when: %w", err)
	}
	return nil
}

func (s Step) checkUntil(nodes []string) error {
	switch id := s.Until.step(); {
	case s.Until == nil:
		return nil
	case s.Until.endsRequest():
	case id == "" || id == s.ID:
		return errors.New("expected started, ended or recovered, with the id of another step; or rival or returned")
	}
	return s.Until.check(nodes)
}

// CheckTriggers returns an error if a step waits for a step that is missing, or for itself.
func (p Plan) CheckTriggers() error {
	waits := map[string]string{}
	for _, s := range p.Steps {
		waits[s.ID] = s.When.step()
	}
	reachedFrom := map[string]string{} // the first step whose chain of triggers has led to a step
	for _, s := range p.Steps {
		for _, other := range []string{waits[s.ID], s.Until.step()} {
			if _, exists := waits[other]; other != "" && !exists {
				return fmt.Errorf("step %s waits for %s, but no step has this id", s.ID, other)
			}
		}
		id := s.ID
		for id != "" && reachedFrom[id] == "" {
			reachedFrom[id] = s.ID
			id = waits[id]
		}
		if id != "" && reachedFrom[id] == s.ID {
			return fmt.Errorf("step %s waits for itself", id)
		}
	}
	return nil
}

// NeedsTraps reports whether a step starts at a file operation.
func (p Plan) NeedsTraps() bool {
	return slices.ContainsFunc(p.Possible(), func(s Step) bool { _, file := s.When.Trap(); return file })
}
