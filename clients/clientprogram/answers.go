package clientprogram

import (
	"encoding/json"
	"fmt"
	"math"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history/evidence"
)

// Decode converts a JSON value to the types used in histories. Integers may be JSON strings, such
// as "17", since many stores support only strings, or floats, such as 17.0. Other values become text.
func Decode(b json.RawMessage) any {
	if len(b) == 0 {
		return nil
	}
	switch b[0] {
	case 'n':
		return nil
	case 't', 'f':
		return b[0] == 't'
	case '"':
		var s string
		if json.Unmarshal(b, &s) != nil {
			return clients.Decode(string(b))
		}
		return clients.Decode(s)
	case '[':
		if list, ok := integers(b); ok {
			return list
		}
	}
	if n, ok := integer(string(b)); ok {
		return n
	}
	return clients.Decode(strings.Join(strings.Fields(string(b)), ""))
}

// exactFloats is the number from which on a float may be a rounded integer.
const exactFloats = 1 << 53

func integer(number string) (int64, bool) {
	n, err := strconv.ParseInt(number, 10, 64)
	if err == nil {
		return n, true
	}
	f, err := strconv.ParseFloat(number, 64)
	return int64(f), err == nil && f == math.Trunc(f) && math.Abs(f) < exactFloats
}

func integers(b json.RawMessage) ([]any, bool) {
	var numbers []json.Number // also accepts numbers in quotes
	if json.Unmarshal(b, &numbers) != nil {
		return nil, false
	}
	list := make([]any, len(numbers))
	for i, number := range numbers {
		n, ok := integer(string(number))
		if !ok {
			return nil, false
		}
		list[i] = n
	}
	return list, true
}

// Boolean returns the bool that a text such as "True" spells, and other values as they are.
func Boolean(v any) any {
	text, _ := v.(string)
	switch strings.ToLower(text) {
	case "true":
		return true
	case "false":
		return false
	}
	return v
}

// Truth is like Boolean, but for the answer to a question, where 1 and 0 have no other meaning.
func Truth(v any) any {
	if v == int64(0) || v == int64(1) {
		return v == int64(1)
	}
	return Boolean(v)
}

// OnlyReads reports whether an operation reads data without changing it.
func OnlyReads(f string) bool {
	return slices.Contains([]string{"read", "count", "contains", "elements", "get", "balances", LocalRead}, f)
}

// MissingKey matches an error that only says that a key has no value.
var MissingKey = regexp.MustCompile(`(?i)^\W*((key.?)?(not.?found|does not exist)|no such key|empty)\W*$`)

// IsData reports whether v can be stored data, perhaps damaged. Otherwise it is a flag, a document
// around the data, or some language's word for a missing value.
func IsData(v any) bool {
	switch v := Boolean(v).(type) {
	case bool:
		return false
	case string:
		nothing := slices.Contains([]string{"", "nil", "(nil)", "null", "none", "undefined"}, strings.ToLower(v))
		return !nothing && v[0] != '{' && v[0] != '<'
	}
	return true
}

// NotUnderstood returns the error for an answer that may have been a result. A run with such an answer
// is not valid, if the result could have shown an anomaly.
func NotUnderstood(f, format string, args ...any) error {
	return fmt.Errorf("%s: %s: %s", f, evidence.NotUnderstood, fmt.Sprintf(format, args...))
}

// reconciled returns a program's answer to the operation f with the type that all its fields support.
// Programs often pass on what their driver returned, and say ok because it raised no exception.
func (a answer) reconciled(f string) answer {
	if a.Type == "fail" && OnlyReads(f) {
		a.Error = strings.TrimSuffix(evidence.Declined+": "+a.Error, ": ")
	}
	if a.Type != "ok" {
		return a
	}
	const advice = "; answer fail if the operation had no effect, or else omit this field"
	changes := []string{"write", "increment", "add", "enqueue", "set", "store", "release", "open"}
	value := Boolean(Decode(a.Value))
	switch {
	case value == false && (f == "cas" || f == "acquire" || f == "transfer") && a.Error == "":
		a.Type, a.Error = "fail", f+": "+evidence.AnsweredFalse
	case a.Error != "" && (!OnlyReads(f) || !MissingKey.MatchString(a.Error)):
		a.Type, a.Error = "info", fmt.Sprintf("the answer is ok, but has the error %.200q%s", a.Error, advice)
	case value == false && slices.Contains(changes, f), value == int64(0) && f == "cas":
		a.Type, a.Error = "info", fmt.Sprintf("the answer is ok, but has the value %v%s", value, advice)
	case f == "contains" || f == "held" || f == "proclaim":
		if yes, ok := Truth(value).(bool); ok {
			a.Value = strconv.AppendBool(nil, yes)
		}
	}
	return a
}

// nodeNamed returns the node that a program means by a name, an address or a URL. A server that is none
// of the known ones keeps its name, so that its answers do not count for the session's node.
func nodeNamed(server string, known map[string]string) string {
	address := server
	u, err := url.Parse(server)
	if err == nil && u.Host != "" {
		address = u.Host
	}
	for _, name := range []string{address, strings.Replace(address, "localhost:", "127.0.0.1:", 1)} {
		if known[name] != "" {
			return known[name]
		}
	}
	return fmt.Sprintf("%.60s", address)
}
