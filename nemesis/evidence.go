package nemesis

import (
	"encoding/json"
	"math"
	"strings"
)

// jsonTypes converts measured values to the types of decoded JSON, with int64 for integers.
func jsonTypes(v any) any {
	switch x := v.(type) {
	case nil, bool, int64, string:
		return v
	case int:
		return int64(x)
	case float64:
		if x != math.Trunc(x) && !math.IsNaN(x) {
			return v
		} else if math.Abs(x) < 1<<53 {
			return int64(x)
		}
	case []any:
		return jsonList(x)
	case []string:
		return jsonList(x)
	case map[string]any:
		return jsonMap(x)
	case map[string]string:
		return jsonMap(x)
	case map[string]int:
		return jsonMap(x)
	case map[string]float64:
		return jsonMap(x)
	}
	b, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	d := json.NewDecoder(strings.NewReader(string(b)))
	d.UseNumber()
	var out any
	if err := d.Decode(&out); err != nil {
		return err.Error()
	}
	return numbers(out)
}

func jsonMap[T any](m map[string]T) any {
	if m == nil {
		return nil
	}
	out := make(map[string]any, len(m))
	for k, x := range m {
		out[k] = jsonTypes(x)
	}
	return out
}

func jsonList[T any](list []T) any {
	if list == nil {
		return nil
	}
	out := make([]any, len(list))
	for i, x := range list {
		out[i] = jsonTypes(x)
	}
	return out
}

func numbers(v any) any {
	switch v := v.(type) {
	case json.Number:
		if n, err := v.Int64(); err == nil {
			return n
		}
		f, _ := v.Float64()
		return f
	case []any:
		for i := range v {
			v[i] = numbers(v[i])
		}
	case map[string]any:
		for k := range v {
			v[k] = numbers(v[k])
		}
	}
	return v
}
