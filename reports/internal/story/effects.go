package story

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
)

// who stands for the targets in the sentence of an effect.
const who = "\x00"

// effect describes what a fault does.
type effect struct {
	state    State
	lanes    []string
	label    string // "killed"
	sentence string // without its full stop
	until    string // stands between the sentence and the time of the fault's end; "" omits that time
}

// effectOf puts a fault into words.
func (t *teller) effectOf(f fault) effect {
	e := effect{state: Disturbed, lanes: f.Targets, label: name(f.Spec()), until: " until "}
	is := who + " " + verb(f.Targets, "is", "are")
	restart := ", and " + verb(f.Targets, "is", "are") + " down until "
	switch {
	case slices.Equal(f.Targets, []string{allClients}) || traits.Of(f.Kind()).Has(traits.Clients):
		return t.clientEffect(f)
	case len(f.Targets) == 0:
		e.sentence = "The fault " + e.label + " begins"
	case f.Kind() == "kill":
		e.state, e.label, e.sentence, e.until = Down, "killed", is+" killed", restart
	case f.Kind() == "stop":
		e.state, e.label, e.sentence, e.until = Down, "stopped", is+" shut down", restart
		if evidence.FactsOf(f.Evidence).Killed != nil {
			e.sentence += " and killed"
		}
	case f.Traits().Has(traits.Pauses):
		e.state, e.label, e.sentence = Paused, "paused", is+" paused"
	case f.Kind() == "partition":
		return partitionEffect(f, t.Test.Nodes)
	case f.Traits().Has(traits.PowerCut):
		e.state, e.label, e.until = Down, "power failure", restart
		e.sentence = who + " " + verb(f.Targets, "loses", "lose") + " power" + lostChanges(f)
	case f.Kind() == "call" && f.Traits().Has(traits.Slows) && f.step.call() != "":
		e.label, e.sentence = f.step.When.Before+f.step.When.After+" blocked", "At "+who+", the "+f.step.call()+" is blocked"
	case f.Kind() == "call" && f.step.call() != "":
		e.label, e.until = f.step.When.Before+f.step.When.After+" fails", ""
		e.sentence = "At " + who + ", the " + f.step.call() + " fails"
	case f.Traits().Has(traits.Erases):
		e.label, e.sentence, e.until = "erased", is+" killed and restarted without data", ""
	case f.Kind() == "restart":
		e.label, e.sentence = "restarted", is+" killed and restarted"
		if restartedOften(f) {
			e.sentence += " again and again"
		} else {
			e.until = ""
		}
	case f.Traits().Has(traits.Maintenance) && f.Arg != "" && f.Effect != history.Restarts:
		e.sentence = "The maintenance task " + name(f.Arg) + " runs at " + who
	default:
		e.sentence = "The fault " + e.label + " acts on " + who
	}
	return e
}

// lostChanges says whether a power failure was measured to undo something.
func lostChanges(f fault) string {
	measured, _ := f.Evidence.(map[string]any)
	damage, _ := measured["damage"].(map[string]any)
	if n, _ := evidence.JSON(damage["lost"]).(int64); n > 0 {
		return " and unsynced data"
	}
	return ""
}

func restartedOften(f fault) bool {
	measured, _ := f.Gone.(map[string]any)
	counts, _ := measured["seen_dead"].(map[string]any)
	for _, count := range counts {
		if n, _ := evidence.JSON(count).(int64); n > 1 {
			return true
		}
	}
	return false
}

// clientEffect describes a fault that strikes clients.
func (t *teller) clientEffect(f fault) effect {
	e := effect{state: Disturbed, lanes: []string{allClients}, label: name(f.Spec()), until: " until "}
	client := "a client"
	measured, _ := f.Evidence.(map[string]any)
	if n, ok := evidence.JSON(measured["client"]).(int64); ok {
		client = t.ClientName(int(n))
		e.lanes = []string{client}
	}
	sharers := sharersOf(measured)
	if len(sharers) > 0 {
		client, e.lanes = t.ClientName(sharers[0]), []string{t.ClientName(sharers[0])}
	}
	if len(sharers) > 1 {
		var numbers []string
		for _, n := range sharers {
			numbers = append(numbers, strconv.Itoa(n))
		}
		client = "the shared connection of the clients " + phrase.List(numbers)
	}
	if f.step.takesAnyMessage() { // a run has too many of these faults to give each client a lane
		e.lanes = t.witnessLanes(sharers)
	}
	subject := phrase.Capital(client)
	switch does := f.Traits(); {
	case f.Is(pauseClients):
		e.state, e.label, e.sentence = Paused, "paused", "Some clients are paused"
	case does.Has(traits.PausesClient):
		e.state, e.label, e.sentence = Paused, "paused", subject+" is paused"
	case does.Has(traits.KillsClient):
		e.label, e.sentence, e.until = "killed", subject+" is killed", ""
	case does.Has(traits.CutsClient):
		e.state, e.label, e.sentence = CutOff, "cut off", subject+" is cut off from all nodes"
	case f.message() != "" && f.Is("request:reset"):
		e.label, e.sentence, e.until = "lost a message", f.message()+" is lost, and the connection is reset", ""
	case f.message() != "" && f.Is("request:hold"):
		e.label, e.sentence = "waited for a message", f.message()+" is held back"
	case f.Is("request:hold"):
		e.label, e.sentence = "message held", subject+" has a message held back"
	default:
		e.sentence = "The fault " + e.label + " acts on " + client
	}
	return e
}

// sharersOf returns the clients whose connections a fault at a request has affected. The relay calls a client A to Z, or
// by its number.
func sharersOf(measured map[string]any) (clients []int) {
	shared, _ := measured["shared_by"].([]any)
	for _, sharer := range shared {
		n, _ := evidence.JSON(sharer).(int64)
		clients = append(clients, int(n))
	}
	called, _ := measured["client"].(string)
	number, err := strconv.Atoi(called)
	switch {
	case clients != nil:
		return clients
	case len(called) == 1 && called >= "A" && called <= "Z":
		return []int{int(called[0] - 'A')}
	case err == nil:
		return []int{number}
	}
	return nil
}

// witnessLanes returns the lanes of those clients that take part in the witness, or else that of all clients.
func (t *teller) witnessLanes(clients []int) (lanes []string) {
	for _, n := range clients {
		if slices.ContainsFunc(t.Witness, func(o Op) bool { return o.Client == n }) {
			lanes = append(lanes, t.ClientName(n))
		}
	}
	if lanes == nil {
		return []string{allClients}
	}
	return lanes
}

// message names what a fault has stopped that took whichever message came next, such as `The reply to “GET k1”`.
// It is "" for other faults.
func (f *fault) message() string {
	if !f.step.takesAnyMessage() || f.step.Done.Event == "" {
		return ""
	}
	quoted := "“" + plain.Clip(f.step.Done.Event, maxTrigger) + "”"
	if f.step.When.Reply != "" {
		return "The reply to " + quoted
	}
	return "The request " + quoted
}

// cutOff is the label of nodes that have no link to the others.
const cutOff = "cut off"

// maxCutRunes are enough to name the links of any partition of five nodes.
const maxCutRunes = 200

// partitionEffect describes the links that a partition was measured to cut.
func partitionEffect(f fault, nodes []string) effect {
	links := evidence.CutLinks(f.Evidence)
	side := f.Targets
	if few := evidence.Minority(f.Evidence); few != nil {
		side = slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return !few[n] })
	}
	rest := slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return slices.Contains(side, n) })
	e := effect{state: Disturbed, lanes: side, label: "partition", until: " until "}
	out, in := cuts(links, side, rest), cuts(links, rest, side)
	switch {
	case out && in:
		e.state, e.label = CutOff, cutOff
		e.sentence = who + " " + verb(side, "is", "are") + " cut off from " + names(rest)
	case out:
		e.label, e.sentence = "cannot send", who+" cannot send to "+names(rest)
	case in:
		e.label, e.sentence = "cannot receive", who+" cannot receive from "+names(rest)
	case cuts(links, []string{allClients}, side):
		e.label, e.sentence = "cut off from clients", "The clients cannot reach "+who
	case len(links) == 0:
		e.sentence = "A partition affects " + who
	case len(links) == 2 && mutual(links) != nil:
		e.lanes = mutual(links)
		e.sentence = who + " cannot reach each other"
	default:
		e.sentence = plain.Clip(strings.Join(evidence.CutClauses(links), "; "), maxCutRunes)
	}
	return e
}

// mutual returns the two nodes if two links are the directions between them, and otherwise nil.
func mutual(links []string) []string {
	a, b, _ := strings.Cut(links[0], ">")
	if links[1] != b+">"+a {
		return nil
	}
	return []string{min(a, b), max(a, b)}
}

// cuts reports whether the links include all from one group to the other.
func cuts(links, from, to []string) bool {
	for _, a := range from {
		for _, b := range to {
			if !slices.Contains(links, a+">"+b) {
				return false
			}
		}
	}
	return len(from) > 0 && len(to) > 0
}

func verb(subjects []string, one, many string) string {
	if len(subjects) == 1 {
		return one
	}
	return many
}

// compact returns v as JSON.
func compact(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	return string(b)
}
