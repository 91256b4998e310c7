package reports

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/watches/znodes"
	"github.com/faultline-dev/faultline/clients/storeimage"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/story"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func subject(r rundir.Results) string {
	s := cmp.Or(r.System, "the recorded system") + labelled(" ", r.Version)
	s += storeimage.Mark(r.Image, r.Binary)
	if r.Client != "" {
		s += fmt.Sprintf(" with the client %.80q", r.Client)
	}
	return s
}

// counted returns a number of anomalies as text: "2,986 stale reads".
func counted(name string, n int) string {
	if n == 1 {
		return "1 " + anomaly.Of(name).One
	}
	return phrase.Thousands(n) + " " + anomaly.Of(name).Many
}

// heading returns an anomaly's name as a title: "Stale read".
func heading(a rundir.Anomaly) string {
	return upper(anomaly.Of(cmp.Or(a.Called, a.Name)).One)
}

// headingOn returns the title with the anomaly's key: "Stale read on k5".
func headingOn(a rundir.Anomaly) string { return heading(a) + labelled(" on ", a.Key) }

// bugWords returns the name and the description of the planted bug, or "" if there is none.
func bugWords(r rundir.Results) string { return r.Bug + labelled(": ", r.BugDoc) }

// moreText returns the beginning of a sentence such as "5 more are described in results.json".
func moreText(n int) string {
	if n == 1 {
		return "1 more is described"
	}
	return phrase.Thousands(n) + " more are described"
}

// underFaults returns " under partition and kill", or "" without faults. If the seed chose the faults,
// it names only those that took effect.
func underFaults(r rundir.Results) string {
	names := r.RequestedFaults()
	if slices.Contains(r.Drawn, rundir.DrawnFaults) {
		names = nil
		for _, f := range r.Faults {
			if f.Bit && !slices.Contains(names, f.Fault) {
				names = append(names, f.Fault)
			}
		}
	}
	return labelled(" under ", phrase.List(names))
}

// verifiedWords says that all faults of a run took effect and were reverted. It returns "" if that is not so.
func verifiedWords(r rundir.Results) string {
	unverified := func(f rundir.Fault) bool { return !f.Bit || !f.Healed || f.Relevant != nil }
	switch {
	case len(r.Faults) == 0, slices.ContainsFunc(r.Faults, unverified):
		return ""
	case len(r.Faults) == 1:
		return "The fault took effect and was reverted (verified)."
	case len(r.Faults) == 2:
		return "Both faults took effect and were reverted (verified)."
	}
	return fmt.Sprintf("All %d faults took effect and were reverted (verified).", len(r.Faults))
}

// upper returns s with a capital first letter. It does not change s if the first word contains
// anything but lower-case letters, since this word may be a name.
func upper(s string) string {
	word, _, _ := strings.Cut(s, " ")
	if strings.ContainsFunc(word, func(r rune) bool { return r < 'a' || r > 'z' }) || word == "" {
		return s
	}
	return strings.ToUpper(s[:1]) + s[1:]
}

// short formats a duration with up to four digits and a unit: "12.5 ms".
func short(d time.Duration) string {
	switch {
	case d == history.Forever:
		return "?"
	case d < 0:
		return "-" + short(-max(d, -history.Forever)) // negating the minimum duration would overflow
	case d == 0:
		return "0 s"
	case d < time.Microsecond:
		return strconv.Itoa(int(d)) + " ns"
	case d < time.Millisecond:
		return digits(float64(d)/float64(time.Microsecond)) + " µs"
	case d < time.Second:
		return digits(float64(d)/float64(time.Millisecond)) + " ms"
	case d < 10*time.Minute:
		return digits(d.Seconds()) + " s"
	}
	return d.Round(time.Second).String()
}

func digits(f float64) string {
	switch {
	case f < 10:
		return strings.TrimSuffix(strings.TrimRight(strconv.FormatFloat(f, 'f', 2, 64), "0"), ".")
	case f < 100:
		return strings.TrimSuffix(strconv.FormatFloat(f, 'f', 1, 64), ".0")
	}
	return strconv.FormatFloat(f, 'f', 0, 64)
}

// clock formats a time since the beginning of the run in seconds with three decimals: "2.249 s".
func clock(d time.Duration) string {
	if d == history.Forever {
		return "?"
	}
	return story.Clock(d)
}

func percent(f float64) string {
	s := strconv.FormatFloat(100*f, 'f', 1, 64)
	if s == "100.0" && f < 1 {
		s = "99.9"
	}
	return strings.TrimSuffix(s, ".0") + " %"
}

func bytesWords(n int64) string {
	const k = 1 << 10
	switch {
	case n < k:
		return strconv.FormatInt(n, 10) + " B"
	case n < k*k:
		return digits(float64(n)/k) + " KiB"
	case n < k*k*k:
		return digits(float64(n)/(k*k)) + " MiB"
	}
	return digits(float64(n)/(k*k*k)) + " GiB"
}

// maxValue is the maximum number of characters of a value in a sentence or drawing.
const maxValue = 40

// value formats v in one line.
func value(v any) string {
	if v == nil {
		return "nothing"
	}
	if e, ok := v.(excerpt); ok {
		return plain.Clip(string(e), maxExcerpt)
	}
	if s, ok := v.(string); ok && isBare(s) {
		return plain.Clip(s, maxValue)
	}
	return plain.Clip(compact(v), maxValue)
}

// isBare reports whether a text needs no quotes: it is one word, or a Go struct such as {Key:k1 N:2}.
func isBare(s string) bool {
	isStruct := strings.HasPrefix(strings.TrimPrefix(s, "&"), "{") && strings.HasSuffix(s, "}")
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r == ' ' && !isStruct || r == '"' || r == 0x7f })
}

// compact formats v as JSON in one line, without escaping < and >.
func compact(v any) string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return fmt.Sprint(v)
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// inputWords returns an operation with its input: "write 17", "cas 17 → 18".
func inputWords(o history.Operation) string {
	if form := o.Form; form != "" {
		o.Form = ""
		return inputWords(o) + " (" + form + ")"
	}
	if mops := mopsOf(o); mops != nil {
		return strings.Join(mopWords(mops, o.Type == history.OK), ", ")
	}
	switch in := o.In.(type) {
	case nil:
		return o.F
	case excerpt:
		if o.F == "write" || o.F == "range" { // the excerpt begins with the request's own verb
			return value(in)
		}
		if o.F == "watch" {
			return strings.Replace(value(in), ": ", ": watch ", 1)
		}
	case bool:
		if slices.Contains([]string{znodes.Exists, znodes.GetData, znodes.GetChildren}, o.F) {
			return o.F + map[bool]string{true: " and watch"}[in]
		}
	case []any:
		if o.F == "cas" && len(in) == 2 {
			return "cas " + value(in[0]) + " → " + value(in[1])
		}
	case map[string]any:
		if v, ok := in["v"]; ok && o.F == "set" {
			if ttl, _ := in["ttl_ns"].(int64); ttl > 0 {
				return "set " + value(v) + " for " + short(time.Duration(ttl))
			}
			return "set " + value(v)
		}
		_, noun, _ := strings.Cut(o.F, "-") // renew-session need not repeat "session"
		return strings.TrimSpace(o.F + " " + strings.TrimPrefix(fieldWords(in, map[string]any{"current": false}), noun+" "))
	}
	return o.F + " " + value(o.In)
}

// outcomeWords returns the outcome of an operation: "17", "ok", "failed", "unknown".
func outcomeWords(o history.Operation) string {
	switch o.Type {
	case history.Fail:
		if o.Observed != nil {
			return "failed, saw " + value(o.Observed.Value)
		}
		return "failed"
	case history.Info, history.Invoke:
		return "unknown"
	case history.OK:
	}
	if o.F == "txn" {
		return "committed"
	}
	if mopsOf(o) != nil {
		return "ok"
	}
	if m, ok := o.Out.(map[string]any); ok {
		in, _ := o.In.(map[string]any)
		return cmp.Or(fieldWords(m, in), "ok")
	}
	if returnsMore(o) {
		return value(o.Out)
	}
	return "ok"
}

// returnsMore reports whether an operation's output is worth showing, rather than an echo of its
// input.
func returnsMore(o history.Operation) bool {
	switch o.F {
	case "read", "get", "dequeue", "contains":
		return true
	}
	return o.Out != nil && value(o.Out) != value(o.In)
}

// maxFields is the maximum number of fields that are shown of a value.
const maxFields = 6

// fieldWords formats the fields of m: "token 4, for 500 ms". It omits fields that have the same
// value in the map `known`.
func fieldWords(m, known map[string]any) string {
	var parts []string
	first := []string{"read", "write", "owner", "token", "synced", "events", "invalidated"}
	names := slices.Concat(first, slices.DeleteFunc(slices.Sorted(maps.Keys(m)), func(k string) bool { return slices.Contains(first, k) }))
	for _, k := range names {
		v, ok := m[k]
		if was, same := known[k]; !ok || same && compact(was) == compact(v) {
			continue
		}
		n, isInt := v.(int64)
		switch {
		case len(parts) == maxFields:
			return strings.Join(parts, ", ") + ", …"
		case v == true:
			parts = append(parts, plain.Clip(k, 18))
		case k == "events" || k == "invalidated": // the notifications are what such a witness is about
			parts = append(parts, k+" "+plain.Clip(evidenceText(v), maxExcerpt))
		case isInt && (k == "lease_ns" || k == "ttl_ns"):
			parts = append(parts, "for "+short(time.Duration(n)))
		case isInt && strings.HasSuffix(k, "_ns"):
			parts = append(parts, strings.TrimSuffix(k, "_ns")+" "+short(time.Duration(n)))
		default:
			parts = append(parts, plain.Clip(k, 18)+" "+plain.Clip(value(v), 18))
		}
	}
	return strings.Join(parts, ", ")
}
