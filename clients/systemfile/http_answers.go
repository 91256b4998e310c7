package systemfile

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/base/placeholder"
)

// These words never decide an outcome. They only keep a successful status from deciding it alone.
var (
	saysFailure = regexp.MustCompile(`(?i)^\W*(no|not|err|error|fail\w*|conflict|mismatch|refused|rejected|` +
		`denied|timeout|unavailable|busy|retry|absent)(\b|_)`)
	saysMissing  = regexp.MustCompile(`(?i)(not.?found|not exist|no such|missing|empty)`)
	saysMismatch = regexp.MustCompile(`(?i)mismatch|not match|conflict|compar|precondition|expected|differ`)
)

// explainIt is the advice for an answer that the template does not explain.
const explainIt = "say where the result is with `value`, or what it means with `means`"

// byStatus returns the outcome of an answer whose status is not one of success. problem describes it.
func (q request) byStatus(f string, status int, problem error) (clientprogram.Reply, error) {
	listed := slices.Contains(q.fail, status)
	switch {
	case slices.Contains(q.absent, status) && f == "contains":
		return clientprogram.Reply{HasValue: true, Value: false}, nil
	case slices.Contains(q.absent, status):
		return clientprogram.Reply{HasValue: true}, nil
	case clientprogram.OnlyReads(f) && (listed || status < http.StatusBadRequest):
		return clientprogram.Reply{}, history.Definite(fmt.Errorf("%s: %w", evidence.Declined, problem))
	case listed:
		return clientprogram.Reply{}, history.Definite(problem)
	case (clientprogram.OnlyReads(f) || f == "dequeue") && (status == http.StatusNotFound || status == http.StatusGone):
		return clientprogram.Reply{}, clientprogram.NotUnderstood(f, "list the status %d in `absent` or in `fail`: %v", status, problem)
	}
	return clientprogram.Reply{}, problem
}

// content is what the body of an answer has at the place that the template names.
type content struct {
	text      string // "" if it has nothing there
	value     any
	explained bool   // the value comes from the field "means"
	shown     string // the whole body without credentials, for errors
}

// byBody returns the outcome of an answer with a status of success. shown is the body for errors.
func (q request) byBody(a invocation, body, shown string) (clientprogram.Reply, error) {
	text, err := q.find(a, body)
	if err != nil {
		return clientprogram.Reply{}, err
	}
	c := q.read(text)
	c.shown = strings.TrimSpace(shown)
	returnsValue := clientprogram.OnlyReads(a.f) || a.f == "dequeue"
	complaint := q.complaintIn(a, body)
	switch {
	case complaint == "", c.explained && text != "":
	case a.f == "cas" && q.value != "" && c.value == false && saysMismatch.MatchString(complaint) && text != "":
	case returnsValue && clientprogram.MissingKey.MatchString(complaint) && (c.value == nil || c.value == false):
	case returnsValue && saysMissing.MatchString(complaint):
		return clientprogram.Reply{}, clientprogram.NotUnderstood(a.f, "%.80q; %s", c.shown, explainIt)
	default:
		return clientprogram.Reply{}, fmt.Errorf("%s: the answer has an error: %.200s", a.f, c.shown)
	}
	switch {
	case a.f == "contains":
		return q.membership(c)
	case a.f == "generate":
		return c.id()
	case returnsValue:
		return c.result(a.f)
	}
	return clientprogram.Reply{HasValue: text != "", Value: c.value}, q.acknowledgment(a.f, c)
}

// find returns the part of a body that the field "value" names, or "" if there is none.
func (q request) find(a invocation, body string) (string, error) {
	if q.value == "" || q.value == wholeAnswer {
		return strings.TrimSpace(body), nil
	}
	names, err := q.valuePath(a)
	if err != nil {
		return "", err
	}
	if strings.TrimSpace(body) != "" && !json.Valid([]byte(body)) {
		return "", clientprogram.NotUnderstood(a.f, "`value: %s` needs an answer in JSON", q.value)
	}
	at := json.RawMessage(body)
	for _, name := range names {
		at = child(at, name)
	}
	return string(at), nil
}

// valuePath returns the names of the fields that lead to the value.
func (q request) valuePath(a invocation) (names []string, _ error) {
	const innerDot = "\x00" // a dot within a key does not separate names
	path, err := placeholder.Expand(q.value, func(name, field string) (string, error) {
		value, err := a.placeholder(name, field)
		return strings.ReplaceAll(value, ".", innerDot), err
	})
	for name := range strings.SplitSeq(path, ".") {
		names = append(names, strings.ReplaceAll(name, innerDot, "."))
	}
	return names, err
}

// child returns a field of an object or an element of a list, or nil.
func child(parent json.RawMessage, name string) json.RawMessage {
	var object map[string]json.RawMessage
	if json.Unmarshal(parent, &object) == nil {
		return object[name]
	}
	var list []json.RawMessage
	i, err := strconv.Atoi(name)
	if err != nil || json.Unmarshal(parent, &list) != nil || i < 0 || i >= len(list) {
		return nil
	}
	return list[i]
}

// read interprets the text that find has returned.
func (q request) read(text string) content {
	unquoted := text
	_ = json.Unmarshal([]byte(text), &unquoted) // changes only a JSON string
	meaning, explained := q.means[unquoted]
	switch {
	case explained:
		return content{text: text, value: meaning, explained: true}
	case json.Valid([]byte(text)):
		return content{text: text, value: clientprogram.Boolean(clientprogram.Decode(json.RawMessage(text)))}
	}
	return content{text: text, value: clientprogram.Boolean(clients.Decode(text))}
}

// result returns the data that a read or a dequeue has found.
func (c content) result(f string) (clientprogram.Reply, error) {
	text, _ := c.value.(string)
	wrapped := strings.HasPrefix(c.text, "[") && f != "elements" && !c.explained
	if !clientprogram.IsData(c.value) || wrapped || saysFailure.MatchString(text) || saysMissing.MatchString(text) {
		return clientprogram.Reply{}, clientprogram.NotUnderstood(f, "%.80q; %s", c.shown, explainIt)
	}
	return clientprogram.Reply{HasValue: true, Value: c.value}, nil
}

// id returns the result of the operation generate. A document may have the same error each time, so it is no id.
func (c content) id() (clientprogram.Reply, error) {
	text, _ := c.value.(string)
	if !clientprogram.IsData(c.value) || saysFailure.MatchString(text) {
		return clientprogram.Reply{}, clientprogram.NotUnderstood("generate", "%.80q is no id; say where the id is with `value`", c.shown)
	}
	raw := json.RawMessage(c.text)
	if !json.Valid(raw) {
		raw, _ = json.Marshal(c.text) // a string never fails
	}
	return clientprogram.Reply{HasValue: true, Raw: raw}, nil
}

// membership returns the result of the operation contains.
func (q request) membership(c content) (clientprogram.Reply, error) {
	statusDecides := q.absent != nil && q.value == "" && q.means == nil
	if !statusDecides { // otherwise, 0 may be the element's rank or score
		c.value = clientprogram.Truth(c.value)
	}
	if _, ok := c.value.(bool); ok {
		return clientprogram.Reply{HasValue: true, Value: c.value}, nil
	}
	if statusDecides && !c.doubtful() && !c.void() {
		return clientprogram.Reply{HasValue: true, Value: true}, nil
	}
	return clientprogram.Reply{}, clientprogram.NotUnderstood("contains", "%.80q is neither true nor false; %s", c.shown, explainIt)
}

// acknowledgment returns nil if the answer to a change shows that it took effect. false is a definite
// refusal for a compare-and-set, or if the template names the value. Elsewhere it may mean something
// else, such as "the key did not exist before".
func (q request) acknowledgment(f string, c content) error {
	switch {
	case c.value == true:
		return nil
	case c.value == false && (c.explained || q.value != "" || f == "cas"):
		return history.Definite(fmt.Errorf("%s: %s: %.200s", f, evidence.AnsweredFalse, c.shown))
	}
	missing := q.value != "" && q.value != wholeAnswer && (c.text == "" || c.void())
	if f == "increment" && c.text == "0" { // the new sum
		missing = false
	}
	if missing || q.means != nil || c.doubtful() || f == "cas" && !q.swapped(c) {
		return fmt.Errorf("%s: the answer %.80q does not show whether it took effect; %s", f, c.shown, explainIt)
	}
	return nil
}

// swapped reports whether an answer other than true confirms a compare-and-set. Unless a mismatch has a
// status of its own, any body may be the report of one, such as the current value.
func (q request) swapped(c content) bool {
	isMismatch := func(status int) bool {
		return status >= http.StatusBadRequest && status < http.StatusInternalServerError
	}
	if slices.ContainsFunc(q.fail, isMismatch) {
		return q.value == "" || !c.void()
	}
	return c.text == "" || c.has(func(v any) bool { return v == true || v == "ok" || v == "OK" })
}

// void reports whether the content is JSON for nothing.
func (c content) void() bool { return slices.Contains([]string{"0", "null", "[]", "{}"}, c.text) }

// doubtful reports whether any part of the content may deny what the status says.
func (c content) doubtful() bool {
	return c.has(func(v any) bool {
		text, _ := v.(string)
		return v == false || saysFailure.MatchString(text)
	})
}

// has reports whether the content, or any value nested in it, passes a test.
func (c content) has(test func(any) bool) bool {
	var document any
	if json.Unmarshal([]byte(c.text), &document) != nil {
		return test(c.value)
	}
	for open := []any{document}; len(open) > 0; open = open[1:] {
		switch v := open[0].(type) {
		case []any:
			open = append(open, v...)
		case map[string]any:
			for _, field := range v {
				open = append(open, field)
			}
		default:
			if test(clientprogram.Boolean(v)) {
				return true
			}
		}
	}
	return false
}
