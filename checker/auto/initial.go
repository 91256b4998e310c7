package auto

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/checker/uses"
	"github.com/faultline-dev/faultline/history"
)

// checkFromInitial checks a copy of h that begins with writes of the initial value.
func (o Options) checkFromInitial(ctx context.Context, h *history.History) (checker.Result, error) {
	if !isRegister(o.Model.Name) {
		return checker.Result{}, fmt.Errorf("--initial applies only to registers, but the model of this history is %s", o.Model.Name)
	}
	started, err := model.Starting(h, literal(o.Initial))
	if err != nil {
		return checker.Result{}, err
	}
	r := linear.New(o.Options).Check(ctx, started)
	r.Ops = h.Len()
	renumber(r.Anomalies, started.EventCount()-h.EventCount())
	return r, nil
}

// literal parses a value as JSON, or nil as in EDN. Any other text is the value itself.
func literal(text string) any {
	if text == "nil" {
		return nil
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return n
	}
	var v any
	if json.Unmarshal([]byte(text), &v) != nil {
		return text
	}
	if _, ok := v.(float64); ok && !strings.ContainsAny(text, ".eE") {
		return json.Number(text) // an integer that a float64 would round
	}
	return v
}

// renumber maps the event indexes in anomalies back to the original history. added is the number of
// events that were prepended to it.
func renumber(anomalies []checker.Anomaly, added int) {
	for i := range anomalies {
		a := &anomalies[i]
		a.Ops = slices.DeleteFunc(a.Ops, func(index int) bool { return index < added })
		a.Forces = slices.DeleteFunc(a.Forces, func(f [2]int) bool { return min(f[0], f[1]) < added })
		for k := range a.Ops {
			a.Ops[k] -= added
		}
		for k := range a.Forces {
			a.Forces[k][0] -= added
			a.Forces[k][1] -= added
		}
	}
}

// blind reports whether f is an operation that returns no data, such as "write".
func blind(f string) bool {
	return slices.Contains([]string{"write", "put", "delete", "append", "add", "remove", "enqueue"}, f)
}

// reading reports whether f is an operation that changes no data.
func reading(f string) bool { return f == "read" || f == "get" || f == "contains" }

// activity reports whether h contains a write, and whether it contains a successful read.
func activity(h *history.History) (wrote, read bool) {
	for u := range uses.Of(h, reading).All() {
		ok := h.Type(u.Op) == history.OK || h.Observed(u.Op) != history.None
		wrote = wrote || u.Write
		read = read || ok && (!u.Write || u.Row < 0 && !blind(h.F(u.Op)))
	}
	return wrote, read
}

// suggestInitial suggests the --initial flag if a read may have returned a register's initial
// value.
func suggestInitial(h *history.History, anomalies []checker.Anomaly) {
	for k := range anomalies {
		a := &anomalies[k]
		if a.Name == reads.Phantom && len(a.Ops) == 1 && first(h, h.At(a.Ops[0])) {
			a.Explain += " If this is the initial value of the key, pass it with --initial."
		}
	}
}

// first reports whether the read r was invoked before any write to its key had succeeded.
func first(h *history.History, r int) bool {
	for i := range h.Len() {
		if h.KeyID(i) == h.KeyID(r) && h.Type(i) == history.OK && h.Done(i) < h.Invoke(r) && !reading(h.F(i)) {
			return false
		}
	}
	return true
}
