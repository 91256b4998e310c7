package story

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/watches/revisions"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/course"
	"github.com/faultline-dev/faultline/reports/plain"
)

// maxWords is the number of characters of an operation's input or outcome in a sentence.
const maxWords = 100

// opWords returns the sentence and the label of an operation.
func (t *teller) opWords(o Op) (text, label string) {
	node := t.described(t.place(o), o.Invoke, o.time())
	asked, came := plain.Clip(o.Asked, maxWords), plain.Clip(o.Came, maxWords)
	if o.Name != "" {
		asked = o.Name + " (" + asked + ")"
	}
	label = asked + " → " + came
	if strings.Contains(asked, "→") {
		label = asked + ": " + came
	}
	if o.Type == history.OK && slices.Contains(t.History.Fs(), locks.Acquire) {
		if text, label := lockWords(o, t.ClientName(o.Client), node, t.hasNode(o)); text != "" {
			return text, label
		}
	}
	if t.Course.Event.Revision > 0 && t.History.At(o.Index) == t.Course.Change {
		return t.changeWords(node)
	}
	if t.Test.Client == "" {
		text = answerWords(o, phrase.Capital(t.ClientName(o.Client)), node, asked, came)
	} else { // a client program may answer without the node
		text = t.programWords(o, node, asked, came)
	}
	switch {
	case o.Version != 0 && t.Versions:
		version := fmt.Sprintf(", version %d", o.Version)
		text, label = strings.TrimSuffix(text, ".")+version+".", label+version
	case o.Version != 0 && isWrite(o.F) && t.Test.System == "etcd":
		text = fmt.Sprintf("%s (revision %d).", strings.TrimSuffix(text, "."), o.Version)
	case o.Version != 0 && isWrite(o.F):
		text = fmt.Sprintf("%s (version %d).", strings.TrimSuffix(text, "."), o.Version)
	}
	return strings.Replace(text, "….", "…", 1), label
}

// changeWords is opWords for the damaged change in a store with revisions.
func (t *teller) changeWords(node string) (text, label string) {
	event := t.Course.Event
	label = fmt.Sprintf("%s at revision %d", eventWords(event), event.Revision)
	if event.Read {
		return fmt.Sprintf("%s answers a read with the %s.", node, label), label
	}
	call, _ := t.History.Operation(t.Course.Change).In.(string)
	return fmt.Sprintf("%s acknowledges the %s, in “%s”.", node, label, plain.Clip(call, maxWords/2)), label
}

// eventWords returns "delete of k0" or "put of k0=7".
func eventWords(e course.Event) string {
	if e.Deleted {
		return "delete of " + name(e.Key)
	}
	return fmt.Sprintf("put of %s=%d", name(e.Key), e.Value)
}

// onKey returns " on k1", or "" for an operation without a key.
func onKey(o Op) string {
	if o.Key == "" {
		return ""
	}
	return " on " + name(o.Key)
}

// request returns an operation's input in quotes, with its key.
func request(o Op, asked string) string { return "“" + asked + "”" + onKey(o) }

// answerWords says what a node has answered.
func answerWords(o Op, client, node, asked, came string) string {
	key := name(o.Key)
	switch {
	case o.Type == history.Fail && o.Observed != nil:
		found := strings.TrimPrefix(came, "failed, saw ")
		if o.F == "cas" {
			return fmt.Sprintf("%s refuses %s%s, because it finds %s.", node, asked, onKey(o), found)
		}
		if o.Observed.Value == "" {
			return fmt.Sprintf("%s refuses %s.", node, request(o, asked))
		}
		return fmt.Sprintf("%s refuses %s, and reports: %s.", node, request(o, asked), found)
	case o.Type == history.Fail:
		return fmt.Sprintf("The request %s fails at %s.", request(o, asked), node)
	case o.Type != history.OK:
		return fmt.Sprintf("%s sends %s to %s, and never learns the outcome.", client, request(o, asked), node)
	case came == "committed" && o.Name == "":
		return fmt.Sprintf("%s commits a transaction: %s.", node, asked)
	case came == "committed":
		return fmt.Sprintf("%s commits %s.", node, asked)
	case came == "ok" && isWrite(o.F):
		return fmt.Sprintf("%s acknowledges %s%s.", node, asked, onKey(o))
	case o.F == revisions.Receive && strings.HasPrefix(came, "watcher "):
		return fmt.Sprintf("%s sends to %s.", node, came)
	case o.F == history.MopPoll:
		return fmt.Sprintf("%s answers a poll: %s.", node, strings.TrimPrefix(asked, "poll → "))
	case came == "ok":
		return fmt.Sprintf("%s acknowledges %s.", node, request(o, asked))
	case o.F == "contains" && o.Out == false:
		return fmt.Sprintf("%s answers that %s does not contain %s.", node, key, name(compact(o.In)))
	case o.F == "contains" && o.Out == true:
		return fmt.Sprintf("%s answers that %s contains %s.", node, key, name(compact(o.In)))
	case isRead(o) && strings.HasPrefix(o.Form, cause.CopyOf):
		return fmt.Sprintf("A read of %s in the %s returns %s.", key, name(o.Form), came)
	case isRead(o):
		return fmt.Sprintf("%s answers a read of %s: %s.", node, key, came)
	}
	return fmt.Sprintf("%s answers %s: %s.", node, request(o, asked), came)
}

// programWords says what a client program has reported.
func (t *teller) programWords(o Op, node, asked, came string) string {
	client, where := phrase.Capital(t.ClientName(o.Client)), ""
	if t.hasNode(o) {
		where = " at " + node
	}
	call := fmt.Sprintf("%s calls %s%s", client, request(o, asked), where)
	switch {
	case o.Type == history.Fail && o.Observed != nil:
		return call + ", which fails and finds " + strings.TrimPrefix(came, "failed, saw ") + "."
	case o.Type == history.Fail:
		return call + ", which fails."
	case o.Type != history.OK:
		return call + ", and never learns the outcome."
	case came == "ok" || came == "committed":
		return call + ", which succeeds."
	case isRead(o):
		return fmt.Sprintf("%s reads %s%s, and gets %s.", client, name(o.Key), where, came)
	}
	return call + ", and gets: " + came + "."
}

// isRead reports whether an operation is a plain read of its key.
func isRead(o Op) bool { return (o.F == "read" || o.F == "get") && o.In == nil && o.Key != "" }

func isWrite(f string) bool {
	return slices.Contains([]string{"write", "cas", "add", "remove", "append", "enqueue", "set", "delete"}, f)
}

// lockWords is opWords for the successful operations on locks. It returns "" for other operations.
func lockWords(o Op, client, node string, hasNode bool) (text, label string) {
	where, writes := "", "writes"
	if hasNode {
		where, writes = " at "+node, node+" acknowledges its write of"
	}
	subject, key := phrase.Capital(client), name(o.Key)
	out, _ := o.Out.(map[string]any)
	switch {
	case o.F == locks.Acquire:
		text = fmt.Sprintf("%s acquires the lock %s%s", subject, key, where)
		if lease, _ := out["lease_ns"].(int64); lease > 0 {
			text += fmt.Sprintf(", with a lease of %d ms", time.Duration(lease).Milliseconds())
		}
		in, _ := o.In.(map[string]any)
		if asked, _ := in["ttl_ns"].(int64); asked > 0 && out["lease_ns"] == nil {
			text += fmt.Sprintf(", and has asked for a lease of %d ms", time.Duration(asked).Milliseconds())
		}
		if token, _ := out["token"].(int64); token > 0 {
			text += fmt.Sprintf(" (token %d)", token)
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
