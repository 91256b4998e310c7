// Package auto checks the operations of a history, which may come from another tool. It infers the
// model from the operations. If the history cannot reveal an anomaly (for example, it has no
// reads), the verdict is unknown rather than valid. `faultline check FILE` uses it.
package auto

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/txn"
	"github.com/faultline-dev/faultline/history"
)

// Transactions is the name of the model for histories of transactions.
const Transactions = "txn"

// Options configure Check. All fields are optional.
type Options struct {
	// Options contains the limits, the engine and the model. Check chooses a model if none is set.
	linear.Options

	// Level is the isolation level that transactions must satisfy; serializable by default.
	Level string
	// Initial is the value of registers before the first operation, as JSON or a plain word.
	Initial string
	// Format is the file format, as returned by history.Decode.
	Format string
	// NeedsEnd treats a history without the final {"end":true} line as incomplete. Set it for
	// histories from a run directory.
	NeedsEnd bool
}

// Check checks whether h is linearizable, or whether its transactions satisfy an isolation level.
// It also returns the name of the model it used.
func Check(ctx context.Context, h *history.History, o Options) (r checker.Result, modelName string, err error) {
	guessed := o.Model.Name == ""
	if guessed {
		if o.Model, err = guess(h, o.Format); err != nil {
			return r, "", err
		}
	}
	switch {
	case o.Initial != "":
		if r, err = o.checkFromInitial(ctx, h); err != nil {
			return r, "", err
		}
	case o.Model.Name == Transactions:
		r = o.isolation().Check(ctx, h)
	default:
		r = linear.New(o.Options).Check(ctx, h)
		suggestInitial(h, r.Anomalies)
	}
	switch wrote, read := activity(h); {
	case h.Len() == 0:
	case !wrote && guessed && o.Initial == "":
		r.Verdict, r.Anomalies = checker.Unknown, nil
		r.Reason = "the history contains only reads, so the correct values are unknown"
		if o.Model.Name != Transactions {
			r.Reason += "; if the registers have an initial value, pass it with --initial"
		}
	case !read && r.Verdict == checker.Valid:
		r.Verdict, r.Reason = checker.Unknown, "no read succeeded, so there is nothing to check"
	}
	if reason := o.incomplete(h); reason != "" {
		r.Verdict, r.Reason = checker.Merge(r.Verdict, checker.Unknown), reason
	}
	return r, o.Model.Name, nil
}

// Weaker determines which weaker consistency models or isolation levels h satisfies. It returns nil
// for models other than registers and transactions. To save time, pass the result of Check, if known.
func Weaker(ctx context.Context, h *history.History, modelName string, checked *checker.Result, o Options) *checker.Result {
	switch {
	case hasTransactions(h) && checked != nil:
		return checked
	case hasTransactions(h):
		return new(o.isolation().Check(ctx, h))
	case isRegister(modelName):
		return new(consistency.New(consistency.Options{Timeout: o.Timeout, Memory: o.Memory, Linear: checked}).Check(ctx, h))
	}
	return nil
}

// guess returns a model that fits the operations.
func guess(h *history.History, format string) (model.Spec, error) {
	if hasTransactions(h) {
		return model.Spec{Name: Transactions}, nil
	}
	spec, err := model.Guess(h)
	if err != nil {
		return spec, fmt.Errorf("%w; `faultline list models` shows the supported models", err)
	}
	// In Jepsen's text logs, a failed compare-and-set proves that the register had another value.
	if spec.Name == "cas-register" && format == "jepsen-log" {
		spec = model.ExcludingRegister()
	}
	return spec, nil
}

// incomplete returns why events may be missing at the end of h, or "".
func (o Options) incomplete(h *history.History) string {
	switch {
	case h.Cut:
		return "the file ends in the middle of an event, so the rest of the history is missing"
	case o.NeedsEnd && !h.Ended:
		return "the run was cut off before its end: the last line of its history is missing"
	}
	return ""
}

func (o Options) isolation() checker.Checker {
	return txn.New(txn.Options{Level: cmp.Or(o.Level, txn.Serializable), Timeout: o.Timeout, Memory: o.Memory})
}

func hasTransactions(h *history.History) bool { return slices.Contains(h.Fs(), Transactions) }

func isRegister(modelName string) bool {
	return slices.Contains([]string{"register", "cas-register", "excluding-register"}, modelName)
}
