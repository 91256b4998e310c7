package story

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// step is what the story needs of a step in plan.json; see nemesis.Step.
type step struct {
	ID   string
	When *trigger
	Done struct {
		Start time.Duration `json:"start_ns"`
		Event string        // the file or the log line that has fired the trigger
	}
}

// trigger is a part of nemesis.Trigger.
type trigger struct {
	Before, After, Path, Log, Node, Delay string
	Request, Reply                        string
	Leader                                bool
}

// readPlan returns the steps by id. An unreadable plan has none.
func readPlan(b []byte) map[string]step {
	var plan struct{ Steps []step }
	if rundir.Bounded(b) != nil || json.Unmarshal(b, &plan) != nil {
		return nil
	}
	steps := map[string]step{}
	for _, s := range plan.Steps {
		steps[s.ID] = s
	}
	return steps
}

// maxTrigger is the number of characters that are quoted of a file's name or a log pattern.
const maxTrigger = 48

// call names the file operation at which the step began: "rename of currentEpoch.tmp".
func (s step) call() string {
	if s.When == nil || s.When.Before+s.When.After == "" {
		return ""
	}
	file := path.Base(cmp.Or(s.Done.Event, s.When.Path, "a file"))
	op := strings.Replace(s.When.Before+s.When.After, "create", "creation", 1)
	return name(op) + " of " + plain.Clip(file, maxTrigger)
}

// takesAnyMessage reports whether the step began at whichever request or reply came next.
func (s step) takesAnyMessage() bool { return s.When != nil && s.When.Request+s.When.Reply == "*" }

// moment says at which event in the system the step began: "right after the rename of
// currentEpoch.tmp". It returns "" for a step that only time or other steps have started.
func (s step) moment() string {
	w := s.When
	var event string
	switch {
	case w == nil, s.takesAnyMessage():
		return ""
	case s.call() != "":
		event = "the " + s.call()
	case w.Log != "":
		event = fmt.Sprintf("a log line with %q", plain.Clip(w.Log, maxTrigger))
	case w.Leader:
		event = "a change of the leader"
	case w.Request != "":
		event = "the request " + name(w.Request)
	case w.Reply != "":
		event = "the reply to " + name(w.Reply)
	default:
		return ""
	}
	switch {
	case w.Delay != "":
		return name(w.Delay) + " after " + event
	case w.Before != "":
		return "right before " + event
	case w.After != "":
		return "right after " + event
	case w.Request+w.Reply != "":
		return "at " + event
	}
	return "after " + event
}
