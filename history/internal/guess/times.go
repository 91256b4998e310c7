package guess

import (
	"bytes"
	"math"
	"strings"
	"time"
)

// Never reports whether a return time says that the operation did not return.
func Never(text []byte) bool {
	switch string(text) {
	case "", "-", "9223372036854775807", "##Inf", "Infinity", "inf", "NaN", "0001-01-01T00:00:00Z":
		return true
	}
	return false
}

// DecimalTime splits a number into its floor and the billionths above it. A float64 would lose the
// nanoseconds of a time since 1970. A comma is a decimal comma, unless it could separate thousands.
func DecimalTime(text []byte) (whole, nanos int64, ok bool) {
	digits, negative := bytes.CutPrefix(text, []byte("-"))
	i := 0
	for ; i < len(digits) && digits[i]-'0' <= 9; i++ {
		d := int64(digits[i] - '0')
		if whole > (math.MaxInt64-1-d)/10 {
			return 0, 0, false
		}
		whole = whole*10 + d
	}
	if rest := digits[i:]; i == 0 || len(rest) > 0 && rest[0] != '.' && (rest[0] != ',' || len(rest) == 4 && i <= 3 && whole > 0) {
		return 0, 0, false
	}
	for weight := int64(1e8); i+1 < len(digits); i, weight = i+1, weight/10 {
		if digits[i+1]-'0' > 9 {
			return 0, 0, false
		}
		nanos += weight * int64(digits[i+1]-'0')
	}
	switch {
	case negative && nanos > 0:
		return -whole - 1, 1e9 - nanos, true
	case negative:
		return -whole, 0, true
	}
	return whole, nanos, true
}

// DateParser reads dates in several layouts.
type DateParser struct {
	layout int // of the last date
	// second is the last date in RFC 3339 without its fraction. Its text has head before the fraction, and zone after it.
	second     time.Time
	head, zone string
}

// ParseBytes is like Parse. It is faster if a date differs from the last one only in its fraction of a second.
func (t *DateParser) ParseBytes(text []byte) (time.Time, bool) {
	const headLength = len("2006-01-02T15:04:05.")
	if len(text) <= headLength || text[headLength-1] != '.' {
		return t.Parse(string(text))
	}
	head, zone := text[:headLength], text[headLength:]
	var fraction time.Duration
	for weight := time.Second / 10; len(zone) > 0 && zone[0]-'0' <= 9; weight /= 10 {
		fraction += weight * time.Duration(zone[0]-'0')
		zone = zone[1:]
	}
	hasDigits := len(head)+len(zone) < len(text)
	if hasDigits && string(head) == t.head && string(zone) == t.zone {
		return t.second.Add(fraction), true
	}
	date, ok := t.Parse(string(text))
	if ok && t.layout == 0 && date.Nanosecond() == int(fraction) {
		t.second, t.head, t.zone = date.Add(-fraction), string(head), string(zone)
	}
	return date, ok
}

// Parse parses a date and time. Without a zone, it is in UTC.
func (t *DateParser) Parse(s string) (time.Time, bool) {
	layouts := [...]string{
		time.RFC3339, "2006-01-02T15:04:05", "2006-01-02 15:04:05", "2006-01-02 15:04:05Z07:00", "2006-01-02T15:04:05Z0700",
		"2006-01-02 15:04:05Z07", "2006-01-02 15:04:05 -0700 MST", "2006-01-02 15:04:05 -0700", "2006-01-02 15:04:05 UTC",
		"2006/01/02 15:04:05", time.TimeOnly,
	}
	s, _, _ = strings.Cut(s, " m=") // Go prints its monotonic clock too
	for i := range layouts {
		n := (t.layout + i) % len(layouts)
		if date, err := time.Parse(layouts[n], s); err == nil {
			if t.layout = n; layouts[n] == time.TimeOnly {
				date = date.AddDate(2000, 0, 0)
			}
			return date, date.Year() >= 1900 && date.Year() < 2100
		}
	}
	return time.Time{}, false
}

// SinceEpoch returns the unit in which a time is a date from 2011 to 2039, or 0. gap is the mean
// distance of the events, which must then be less than a minute.
func SinceEpoch(at, gap float64) time.Duration {
	for unit := time.Nanosecond; unit <= time.Second; unit *= 1000 {
		if seconds := at * unit.Seconds(); seconds > 1.3e9 && seconds < 2.2e9 && gap*unit.Seconds() < 60 {
			return unit
		}
	}
	return 0
}
