package linear

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/history"
)

// TestLongValuesAreExplainedQuickly checks that the type-mismatch hint does not reformat long
// values for every operation. It counts allocations, which do not depend on the machine's load.
func TestLongValuesAreExplainedQuickly(t *testing.T) {
	const writes = 200
	hint := func(written, read any) (text string, allocations float64) {
		var b history.Builder
		var ops []int32
		for i := range writes + 1 {
			f, v := "write", written
			if i == writes {
				f, v = "read", read
			}
			ops = append(ops, int32(i))
			if err := errors.Join(
				b.Add(history.Event{Index: 2 * i, Type: history.Invoke, F: f, Value: v}),
				b.Add(history.Event{Index: 2*i + 1, Type: history.OK, F: f, Value: v}),
			); err != nil {
				t.Fatal(err)
			}
		}
		h := b.History(true)
		allocations = testing.AllocsPerRun(3, func() { text = otherType(h, ops, writes) })
		return text, allocations
	}
	if text, _ := hint("1", int64(1)); !strings.Contains(text, "but as a string") {
		t.Errorf("short values got the hint %q", text)
	}
	digits := strings.Repeat("7", 200)
	for _, v := range []any{digits, json.Number(digits), slices.Repeat([]any{"x"}, 200), map[string]any{"a": digits}} {
		_, read := hint(int64(1), v)
		_, written := hint(v, int64(1))
		if read >= writes || written >= 2*writes {
			t.Errorf("%T: %v allocations if it was read, %v if it was written %d times", v, read, written, writes)
		}
	}
}
