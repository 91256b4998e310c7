package clients

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/history"
)

// Encode converts a value to text, for systems that store text: 17 becomes "17", and a list becomes
// "[1,2]". Other values cause a definite error.
func Encode(v any) (string, error) {
	switch n := v.(type) {
	case int64:
		return strconv.FormatInt(n, 10), nil
	case int:
		return strconv.Itoa(n), nil
	case []any:
		texts := make([]string, len(n))
		for i, e := range n {
			var err error
			if texts[i], err = Encode(e); err != nil {
				return "", err
			}
		}
		return "[" + strings.Join(texts, ",") + "]", nil
	}
	return "", history.Definite(fmt.Errorf("a value must be an integer or a list of integers, not %T", v))
}

// textMost is the maximum length of a text that Decode returns, so that the history stays readable.
const textMost = 64 << 10

// Decode converts a text from Encode back to an integer or a list. It returns any other text as it
// is, so that a checker reports it, but at most textMost bytes.
func Decode(text string) any {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return n
	}
	other := text[:min(len(text), textMost)]
	inner, opened := strings.CutPrefix(text, "[")
	inner, closed := strings.CutSuffix(inner, "]")
	if !opened || !closed || strings.Count(inner, ",") >= elementsMost {
		return other
	}
	list := []any{}
	for e := range strings.SplitSeq(inner, ",") {
		if inner == "" {
			break
		}
		n, err := strconv.ParseInt(e, 10, 64)
		if err != nil {
			return other
		}
		list = append(list, n)
	}
	return list
}

// Limited returns a context that ends when ctx ends. If ctx has no deadline, the given time limit
// applies; 0 means no limit.
func Limited(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if _, ok := ctx.Deadline(); ok || limit <= 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, limit)
}

type finalKey struct{}

// WithFinal returns a context for the final operations of a run.
func WithFinal(ctx context.Context) context.Context { return context.WithValue(ctx, finalKey{}, true) }

// IsFinal reports whether ctx belongs to a final operation. All faults are reverted by then, so a
// client can use reads that need every replica.
func IsFinal(ctx context.Context) bool { return ctx.Value(finalKey{}) != nil }
