package syntax

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// AppendString appends s as JSON.
func AppendString(b []byte, s string) []byte {
	for i := range len(s) {
		if c := s[i]; c < 0x20 || c == '"' || c == '\\' || c >= utf8.RuneSelf || c == '<' || c == '>' || c == '&' {
			q, _ := json.Marshal(s) // a string can always be encoded
			return append(b, q...)
		}
	}
	b = append(b, '"')
	b = append(b, s...)
	return append(b, '"')
}

// AppendValue appends v as JSON, with the keys of maps in order. depth is how deeply v is nested.
func AppendValue(b []byte, v any, depth int) ([]byte, error) {
	if depth > MaxDepth {
		return nil, fmt.Errorf("history: a value is nested deeper than %d levels", MaxDepth)
	}
	var err error
	switch v := v.(type) {
	case nil:
		return append(b, "null"...), nil
	case bool:
		return strconv.AppendBool(b, v), nil
	case int64:
		return strconv.AppendInt(b, v, 10), nil
	case int:
		return strconv.AppendInt(b, int64(v), 10), nil
	case float64:
		return appendFloat(b, v)
	case json.Number:
		return append(b, v...), nil
	case string:
		return AppendString(b, v), nil
	case []any:
		b = append(b, '[')
		for i, e := range v {
			if i > 0 {
				b = append(b, ',')
			}
			if b, err = AppendValue(b, e, depth+1); err != nil {
				return nil, err
			}
		}
		return append(b, ']'), nil
	case map[string]any:
		b = append(b, '{')
		for i, k := range slices.Sorted(maps.Keys(v)) {
			if i > 0 {
				b = append(b, ',')
			}
			b = append(AppendString(b, k), ':')
			if b, err = AppendValue(b, v[k], depth+1); err != nil {
				return nil, err
			}
		}
		return append(b, '}'), nil
	default:
		return nil, fmt.Errorf("history: cannot record a value of type %T; use nil, bool, int64, float64, string, []any or map[string]any", v)
	}
}

func appendFloat(b []byte, v float64) ([]byte, error) {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return nil, fmt.Errorf("history: cannot record the number %v", v)
	}
	if n, ok := Integral(v).(int64); ok {
		return strconv.AppendInt(b, n, 10), nil
	}
	return strconv.AppendFloat(b, v, 'g', -1, 64), nil
}

// Integral returns v as an int64 if v is a whole number, such as 1.0. Otherwise, it returns v
// unchanged.
func Integral(v float64) any {
	if n := int64(v); float64(n) == v && max(n, -n) <= 1<<53 {
		return n
	}
	return v
}

// Spell returns a value as JSON, but a keyword of EDN without quotes.
func Spell(v any) string {
	if s, ok := v.(string); ok && len(s) > 1 && s[0] == ':' && IsKeyword(s[1:]) {
		return s
	}
	text, _ := AppendValue(nil, v, 0) // only values that were encoded before are stored
	return string(text)
}

// IsKeyword reports whether EDN can spell s as a keyword, after a colon.
func IsKeyword(s string) bool {
	for i := range len(s) {
		c := s[i]
		if c <= ' ' || c >= utf8.RuneSelf || Delimits(c) || strings.IndexByte(`\#@^~'`+"`", c) >= 0 {
			return false
		}
	}
	return s != "" && !strings.HasPrefix(s, ":")
}
