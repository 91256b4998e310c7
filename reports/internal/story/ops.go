package story

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports/plain"
)

// Op is an operation of the witness.
type Op struct {
	history.Operation
	Asked, Came string // its input and its outcome in words
	Name        string // of a transaction in a cycle, such as T1
	Client      int
	Culprit     bool
	// Held is the time until which the client has held the lock that it acquired, or 0.
	Held time.Duration
}

// time returns when the operation returned or, if its outcome is unknown, when it was invoked.
func (o Op) time() time.Duration {
	if o.Return == history.Forever {
		return o.Invoke
	}
	return o.Return
}

// period returns the time from the first invocation of the witness to its last result.
func (t *teller) period() (from, to time.Duration) {
	if len(t.Witness) == 0 {
		return t.Anomaly.Time, t.Anomaly.Time
	}
	from = history.Forever
	for _, o := range t.Witness {
		from, to = min(from, o.Invoke), max(to, o.time())
	}
	return from, to
}

// witness returns the facts that prove the anomaly, in order of time. It returns nil if their
// time is unknown.
func (t *teller) witness(faults []fault) []Fact {
	if len(t.Witness) == 0 {
		return t.finding(faults)
	}
	var facts []Fact
	for _, o := range t.Witness {
		f := Fact{
			Kind: Operation, At: o.time(), Lanes: []string{t.lane(t.place(o)).Name},
			Wrong: o.Culprit, Source: eventSource(o.Index),
		}
		f.Text, f.Label = t.opWords(o)
		f.isolated = t.lane(t.place(o)).is(CutOff, o.Invoke)
		if isWrite(o.F) {
			f.since = o.Invoke
		}
		if i := t.History.At(o.Index); t.Raw != nil && i >= 0 {
			f.Evidence = t.Raw(t.History.Operation(i))
		}
		if o.Held > o.Return {
			l := t.lane(t.ClientName(o.Client))
			l.Roles = append(l.Roles, Period{Holder, "holds " + name(o.Key), o.Return, o.Held})
		}
		facts = append(facts, f)
	}
	slices.SortStableFunc(facts, byTime)
	return facts
}

// hasNode reports whether the run shows which node handled an operation. The driver of a client
// program chooses its nodes itself, so only the program can say that.
func (t *teller) hasNode(o Op) bool { return t.Test.Client == "" || o.Server != "" }

// place returns the lane of an operation: its node, or its client if the node is unknown.
func (t *teller) place(o Op) string {
	if t.hasNode(o) {
		return o.At()
	}
	return t.ClientName(o.Client)
}

// maxWords is the number of characters of an operation's input or outcome in a sentence.
const maxWords = 100

// opWords returns the sentence and the label of an operation.
func (t *teller) opWords(o Op) (text, label string) {
	node := t.described(t.place(o), o.Invoke, o.time())
	if !t.hasNode(o) {
		node = t.place(o) // without its role, which is the lock that it holds
	}
	asked, came := plain.Clip(o.Asked, maxWords), plain.Clip(o.Came, maxWords)
	if o.Name != "" {
		asked = o.Name + " (" + asked + ")"
	}
	label = asked + " → " + came
	if strings.Contains(asked, "→") {
		label = asked + ": " + came
	}
	key := name(o.Key)
	if key != "" {
		asked += " on " + key
	}
	if o.Type == history.OK && slices.Contains(t.History.Fs(), locks.Acquire) {
		if text, label := lockWords(o, t.ClientName(o.Client), node, t.hasNode(o)); text != "" {
			return text, label
		}
	}
	direct := t.Test.Client == "" // a client program may answer without the node
	switch {
	case o.Type == history.Fail:
		text = fmt.Sprintf("At %s, %s has %s.", node, asked, came)
	case o.Type != history.OK:
		text = fmt.Sprintf("At %s, %s is invoked; its outcome is unknown.", node, asked)
	case direct && came == "committed" && o.Name == "":
		text = fmt.Sprintf("%s commits a transaction: %s.", node, asked)
	case direct && came == "committed":
		text = fmt.Sprintf("%s commits %s.", node, asked)
	case direct && came == "ok" && isWrite(o.F):
		text = fmt.Sprintf("%s acknowledges %s.", node, asked)
	case direct && o.F == "contains" && o.Out == false:
		text = fmt.Sprintf("%s answers that %s does not contain %s.", node, key, compact(o.In))
	case direct && (o.Asked == "read" || o.Asked == "get") && key != "":
		text = fmt.Sprintf("%s answers a read of %s: %s.", node, key, came)
	default:
		text = fmt.Sprintf("At %s, %s returns: %s.", node, asked, came)
	}
	if o.Version != 0 && t.Versions {
		version := fmt.Sprintf(", version %d", o.Version)
		text, label = strings.TrimSuffix(text, ".")+version+".", label+version
	}
	return strings.Replace(text, "….", "…", 1), label
}

func isWrite(f string) bool {
	return slices.Contains([]string{"write", "cas", "add", "remove", "append", "enqueue", "set", "delete"}, f)
}

// lockWords is opWords for the successful operations on locks. It returns "" for other operations.
func lockWords(o Op, client, node string, hasNode bool) (text, label string) {
	where, writes := "", "writes"
	if hasNode {
		where, writes = " at "+node, node+" acknowledges its write of"
	}
	subject, key := capital(client), name(o.Key)
	out, _ := o.Out.(map[string]any)
	switch {
	case o.F == locks.Acquire:
		text = fmt.Sprintf("%s acquires the lock %s%s", subject, key, where)
		if lease, _ := out["lease_ns"].(int64); lease > 0 {
			text += fmt.Sprintf(", with a lease of %d ms", time.Duration(lease).Milliseconds())
		}
		return text + ".", client + " acquires"
	case o.F == locks.Release:
		return fmt.Sprintf("%s releases the lock %s%s.", subject, key, where), client + " releases"
	case o.F == locks.NestedAcquire:
		return fmt.Sprintf("%s takes its lock %s again.", subject, key), client + " acquires again"
	case o.F == locks.NestedRelease:
		return fmt.Sprintf("%s ends its nested hold of the lock %s.", subject, key), client + " ends a nested hold"
	case o.F == locks.Update && out["wrote"] != nil:
		read, wrote := "nothing", name(compact(out["wrote"]))
		if out["read"] != nil {
			read = name(compact(out["read"]))
		}
		text = fmt.Sprintf("%s has read %s, and %s %s.", subject, read, writes, wrote)
		return text, client + " writes " + wrote
	}
	return "", ""
}
