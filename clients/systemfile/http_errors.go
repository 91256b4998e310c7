package systemfile

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients/clientprogram"
)

// This file looks for errors in the bodies of answers with a status of success.

var (
	errorField = regexp.MustCompile(`(?i)^(err(ors?)?|exception|failure|fault)([_-]?(code|msg|message|text))?$`)
	// saysTrouble matches the texts with which stores say that they cannot serve.
	saysTrouble = regexp.MustCompile(`(?i)error|exception|fail|time.?out|timed out|unavailable|quorum|overload|` +
		`try again|retry|not ready|no.?leader|not.?(the.)?leader|leader.*(lost|not found|unknown|changed)`)
)

// complaintIn returns the error that a body reports, or "". One at its top, or in an object on the way to the value,
// goes before those elsewhere.
func (q request) complaintIn(a invocation, body string) string {
	names, _ := q.valuePath(a) // find has reported any error
	at := json.RawMessage(body)
	for _, name := range names {
		if complaint := errorIn(at, true); complaint != "" {
			return complaint
		}
		at = child(at, name)
	}
	if q.value == "" || q.value == wholeAnswer {
		at = json.RawMessage(body)
	}
	returnsValue := clientprogram.OnlyReads(a.f) || a.f == "dequeue" || a.f == "contains"
	foundNothing := returnsValue && slices.Contains([]string{"", "null", "false", "0", `""`, "[]"}, strings.TrimSpace(string(at)))
	complaint := complaintAnywhere(json.RawMessage(body), foundNothing)
	if returnsValue && saysMissing.MatchString(complaint) && !saysTrouble.MatchString(complaint) {
		return "" // it only explains that the key is missing
	}
	return complaint
}

// complaintAnywhere returns an error from any depth of a document, or "". Many stores add statistics to each answer,
// so numbers and texts outside the fields for errors count only with `suspicious`.
func complaintAnywhere(document json.RawMessage, suspicious bool) string {
	const depthMax = 8 // each level parses its part of the answer again
	level := []json.RawMessage{document}
	for range depthMax {
		var next []json.RawMessage
		for _, part := range level {
			if complaint := errorIn(part, suspicious); complaint != "" {
				return complaint
			}
			var text string
			if suspicious && json.Unmarshal(part, &text) == nil && saysTrouble.MatchString(text) {
				return text
			}
			next = append(next, children(part)...)
		}
		level = next
	}
	return ""
}

// children returns the fields of an object or the elements of a list.
func children(parent json.RawMessage) (all []json.RawMessage) {
	var object map[string]json.RawMessage
	if json.Unmarshal(parent, &object) != nil {
		_ = json.Unmarshal(parent, &all) // other values have none
	}
	for _, name := range sortedKeys(object) {
		all = append(all, object[name])
	}
	return all
}

// errorIn returns the error that a field of a JSON object reports, or "". numbers says whether a number can be one.
func errorIn(body json.RawMessage, numbers bool) string {
	var object map[string]json.RawMessage
	_ = json.Unmarshal(body, &object) // other bodies have no fields
	none := []string{"null", "false", "0", `""`, `"ok"`, `"none"`, `"success"`, "[]", "{}"}
	for _, name := range sortedKeys(object) {
		text := string(object[name])
		isNumber := json.Unmarshal(object[name], new(float64)) == nil
		if errorField.MatchString(name) && !slices.Contains(none, strings.ToLower(text)) && (numbers || !isNumber) {
			return text
		}
	}
	return ""
}
