package redis

import (
	"slices"
	"strings"
)

// longWord exceeds the 64 bytes up to which a collection keeps its compact encoding.
const longWord = "long-45678901234567890123456789012345678901234567890123456789012345"

func (d *drawer) oneOf(words ...string) string { return words[d.rng.IntN(len(words))] }

// value draws a word for an argument. COMMAND DOCS gives only its name and its type, so the name
// says which words make sense. They come from small sets, so that commands meet. No number that
// may be a size or an offset is large.
func (d *drawer) value(a *argument) string {
	if word := d.time(a); word != "" {
		return word
	}
	if word := d.special(a); word != "" {
		return word
	}
	switch a.kind {
	case "integer":
		return d.oneOf("0", "0", "1", "1", "1", "2", "2", "3", "5", "100", "-1", "-1", "-2")
	case "double":
		return d.oneOf("0", "1", "1", "2", "1.5", "-1", "0.1", "100", "1e17", "inf", "-inf")
	}
	return d.oneOf("1", "1", "2", "-7", "1.5", "x", "x", "y", "", longWord)
}

// time draws a duration or a time, or returns "". An expiry lies in the past, at most a millisecond
// ahead, or years ahead, so that a state soon stops changing.
func (d *drawer) time(a *argument) string {
	const years, year2100 = "100000000", "4102444800" // in seconds
	unit := ""
	if strings.Contains(a.name, "milliseconds") || a.name == "ttl" {
		unit = "000"
	}
	switch {
	case a.token == "BLOCK":
		d.waits = true
		return "1"
	case a.name == "timeout":
		d.waits = true
		return "0.001"
	case a.kind == "unix-time":
		return d.oneOf(year2100, year2100, "4202444800", "4302444800", "1") + unit
	case a.name == "min-idle-time":
		return d.oneOf("0", "0", "0", years)
	case a.name != "seconds" && unit == "":
		return ""
	case unit != "" && d.percent(3):
		return "1"
	case d.percent(12):
		return d.oneOf("0", "0", "-1")
	}
	return d.oneOf(years, years, "200000000") + unit
}

// special draws a word for an argument with a syntax or a range of its own, or returns "".
func (d *drawer) special(a *argument) string {
	switch a.name {
	case "field", "member", "member1", "member2":
		return d.oneOf("f", "f", "f", "f", "g", "g", "1", "2", longWord)
	case "group", "groupname":
		return d.oneOf("g", "g", "g", "g", "g", "h")
	case "consumer", "consumername", "pid", "iid":
		return d.oneOf("c", "c", "d")
	case "id", "last-id", "lastid", "stream-id", "max-deleted-id":
		return d.streamID()
	case "start", "end", "stop", "min", "max":
		return d.bound(a)
	case "increment", "decrement":
		if a.kind == "integer" && d.percent(10) {
			return d.oneOf("9223372036854775807", "-9223372036854775808")
		}
	case "threshold", "lowerbound", "upperbound":
		return d.oneOf("0", "1", "2", "3")
	case "operation":
		return d.oneOf("AND", "OR", "XOR", "NOT")
	case "cursor":
		return "0"
	case "encoding":
		return d.oneOf("u4", "i8", "u63", "i64")
	case "longitude", "latitude":
		return d.oneOf("0", "1", "1.001", "-80.5")
	case "json", "attributes":
		return d.oneOf(`{"n":1}`, "{}")
	case "expression":
		return ".n"
	}
	return ""
}

func (d *drawer) streamID() string {
	if d.syntax.name == "XREADGROUP" && d.percent(70) {
		return ">"
	}
	if d.syntax.name == "XADD" && d.percent(50) {
		return "1-*"
	}
	return d.oneOf("0", "0", "1-0", "1-0", "1-1", "1-2", "2-0")
}

// bound draws an end of a range, if that is no plain integer.
func (d *drawer) bound(a *argument) string {
	lower := a.name == "start" || a.name == "min"
	writes := slices.Contains(d.syntax.flags, "write")
	switch {
	case a.kind == "integer":
		return ""
	case d.syntax.group == "stream" && lower:
		return d.oneOf("-", "0", "1-1")
	case d.syntax.group == "stream":
		return d.oneOf("+", "+", "1-1")
	case a.kind == "double" || !strings.HasSuffix(d.syntax.name, "LEX") && d.percent(60):
		return d.oneOf("0", "0", "1", "2", "-1", "(1", "-inf", "inf")
	case writes && lower: // with unequal scores, the members within any other range are unspecified
		return "-"
	case writes:
		return "+"
	case lower:
		return d.oneOf("-", "[f", "(1")
	}
	return d.oneOf("+", "[g", "(f")
}
