// Package auto checks the operations of a history, which may come from another tool. It infers the
// model from the operations, and says in Result.Notes what it assumed or ignored. If the history
// cannot reveal an anomaly (for example, it has no reads), the verdict is unknown rather than valid.
// `faultline check FILE` uses it.
package auto

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/checker/uses"
	"github.com/faultline-dev/faultline/history"
)

// Transactions is the name of the model for histories of transactions.
const Transactions = "txn"

// Options configure Check. All fields are optional.
type Options struct {
	// Options contains the limits, the engine and the model. Check chooses a model if none is set.
	// A model may consist of only a name: one of Models, or another tool's name for it.
	linear.Options

	// Level is what the system promises: an isolation level for transactions and banks, serializable
	// by default, or a consistency model for other objects, linearizable by default.
	Level string
	// Clients is the number of clients, if process p belongs to client p mod Clients. Levels such as
	// causal must then hold for each client. If it is 0, they must hold for each process.
	Clients int
	// AllLevels searches as long for violations of other isolation levels as for those of Level.
	AllLevels bool
	// Initial is the value of registers and counters before the first operation, or the total of a
	// bank, as JSON or a plain word.
	Initial string
	// Ignore lists the names of anomalies that do not count.
	Ignore []string
	// IgnoreOps lists the names of operations that change no checked data. They are left out.
	IgnoreOps []string
	// Replies says what the updates with each name return: the "previous" or "new" value, whether they
	// "changed" anything, a rising "token", or something to "ignore". Without it, Check infers that.
	Replies map[string]string
	// Format is the file format, as returned by history.Decode.
	Format string
	// NeedsEnd treats a history without the final {"end":true} line as incomplete. Set it for
	// histories from a run directory.
	NeedsEnd bool
	// DoubtsOrder says that the checker of CheckWith allows for a history without invocations by itself.
	DoubtsOrder bool
}

// Validate returns an error if o has an unknown name of a model, a level or an anomaly. Whether they
// suit a history is known only in Check.
func (o Options) Validate() error {
	_, err := o.resolved()
	return err
}

// job is the state of one call of Check.
type job struct {
	Options

	source *history.History // the caller's
	kind   kind
	// guarantee is the level if consistency.Subject checks it.
	guarantee checker.Guarantee
	openEnded bool // see consistency.Subject
	guessed   bool // the caller named no model
	defaults  bool // the caller named no level
	// checkedReplies is set if updates returned data, which makes them reads too.
	checkedReplies bool
	deadline       time.Time
	dropped        int // number of operations that were left out
	// misordered are the anomalies in the order of the elements that a drain returned.
	misordered []checker.Anomaly
	notes      []string
	doubts     []string // reasons why no verdict can be trusted
}

func (j *job) note(format string, args ...any) {
	j.notes = append(j.notes, checker.Short(fmt.Sprintf(format, args...)))
}

// left returns the time that remains of the timeout, or 0 if there is no limit.
func (j *job) left() time.Duration {
	if j.Timeout == 0 {
		return 0
	}
	return max(time.Until(j.deadline), time.Nanosecond)
}

// Check checks whether h is linearizable, or satisfies Options.Level. It also returns the name of the
// model it used.
func Check(ctx context.Context, h *history.History, o Options) (r checker.Result, modelName string, err error) {
	began := time.Now()
	j, v, err := begin(ctx, h, o)
	if err == nil {
		r, err = j.decide(ctx, v)
	}
	if limit, ok := errors.AsType[limitError](err); ok {
		r = checker.Result{Checker: "auto", Reason: string(limit)}
	} else if err != nil {
		return r, "", err
	}
	r = o.conclude(h, r)
	j.stronger(r)
	j.noteScope()
	r.Ops, r.Duration = h.Len()-j.dropped, time.Since(began)
	r.Notes = slices.Concat([]string{j.summary()}, h.Notes(), j.notes, r.Notes)
	return r, j.Model.Name, nil
}

// conclude returns a result with what the file adds to it: the lines of its anomalies, and a missing end.
func (o Options) conclude(h *history.History, r checker.Result) checker.Result {
	if reason := o.incomplete(h); reason != "" {
		r.Verdict, r.Reason = checker.Merge(r.Verdict, checker.Unknown), reason
	}
	if r.Verdict == checker.Valid && h.Format() == "faultline" && !h.Ended {
		r.Notes = append(r.Notes, `the last line is not {"end":true}; if a run was killed, or the file was cut off, `+
			"the missing operations may have anomalies")
	}
	addLines(h, &r)
	return r
}

// begin chooses the model and the level, and returns the history in the terms of that model.
func begin(ctx context.Context, h *history.History, o Options) (*job, view, error) {
	j := &job{guessed: o.Model.Name == "", defaults: o.Level == "", deadline: time.Now().Add(o.Timeout)}
	j.openEnded = fold(o.Model.Name) == "set-full"
	j.source = h
	var err error
	if j.Options, err = o.resolved(); err != nil {
		return j, view{}, err
	}
	j.Format = cmp.Or(h.Format(), j.Format)
	if j.Initial == "" && h.StartsAtZero() {
		j.Initial = "0"
	}
	v, err := j.chooseModel(ctx, view{h: h})
	if err == nil {
		err = j.chooseLevel()
	}
	if err == nil {
		v, err = j.translate(ctx, v)
	}
	if err == nil && j.kind.name == mutex && j.guessed {
		err = j.guessModel(v.h) // translate may have found the owners
	}
	if err == nil && j.kind.name == queue {
		v, err = j.dequeues(ctx, v)
	}
	return j, v, err
}

// decide returns the result for v, with its anomalies numbered as in the caller's history.
func (j *job) decide(ctx context.Context, v view) (checker.Result, error) {
	r, err := j.checkCompletions(ctx, v)
	if err != nil {
		return r, err
	}
	unreviewed := r.Verdict
	if len(j.doubts) == 0 && !customModel(j.Model) {
		s := j.subjectOfReplies(ctx, v)
		r = s.Review(j.refine(ctx, v, r))
		j.checkedReplies = s.Answered
	}
	switch wrote, read := activity(v.h); {
	case v.h.Len() == 0 || j.kind.name == uniqueIDs:
	case !wrote && j.guessed && j.Initial == "" && (j.kind.name != bank || r.Verdict == checker.Valid):
		r.Verdict, r.Anomalies, r.Totals = checker.Unknown, nil, nil
		r.Reason = "the history contains only reads, so the correct values are unknown"
		if j.kind.name == register {
			r.Reason += "; if the registers have an initial value, pass it with --initial"
		}
	case !read && !j.checkedReplies && r.Verdict == checker.Valid:
		r.Verdict, r.Reason = checker.Unknown, noRead
	case wrote && r.Verdict == checker.Valid && j.untouched(v.h):
		r.Verdict, r.Reason = checker.Unknown, noUpdate
	}
	j.doubtOrder(v.h, r)
	r = j.doubted(r)
	if r.Verdict == checker.Invalid {
		j.suggestInitial(v, r.Anomalies)
		j.suggestInfo(ctx, v)
	}
	if r.Verdict != checker.Valid && len(j.doubts) == 0 && r.Verdict == unreviewed {
		j.suggestLevel(ctx, v)
	}
	return r, nil
}

// The reasons why a history without anomalies proves nothing.
const (
	noRead   = "no read succeeded, so there is nothing to check"
	noUpdate = "no update was acknowledged or seen, so none could have been lost"
)

// doubted returns r, or an unknown verdict if there are doubts.
func (j *job) doubted(r checker.Result) checker.Result {
	if doubt := j.source.Doubt(); doubt != "" {
		j.doubts = append(j.doubts, doubt)
	}
	if len(j.doubts) > 0 {
		r.Verdict, r.Anomalies, r.Totals = checker.Unknown, nil, nil
		r.Reason, r.Detail = checker.Short(strings.Join(j.doubts, "; ")), nil
	}
	return r
}

// doubtOrder adds a doubt if the verdict depends on an order that h does not show.
func (j *job) doubtOrder(h *history.History, r checker.Result) {
	needsTimes := j.Level == linearizable || j.guarantee.Bound > 0 || strings.HasPrefix(j.Level, "strict-")
	switch verdict := r.Verdict; {
	case verdict == checker.Valid && needsTimes && h.Tied() && h.Invoke(0) == h.Invoke(h.Len()-1):
		j.doubts = append(j.doubts, "the times are equal, so no operation comes before another one: record more precise times; "+
			"a spreadsheet rounds long numbers to a form such as 1.79953E+12")
	case j.kind.name == Transactions || j.kind.name == bank || j.kind.name == uniqueIDs || verdict == checker.Unknown:
	case !h.HasInvocations() && (j.Level == linearizable || verdict == checker.Invalid && !j.timeless(r)):
		j.doubts = append(j.doubts, fmt.Sprintf("the history does not show when its operations began, and the verdict depends on that; "+
			"it is %v if each operation began after the one before it had returned", verdict))
	case !h.HasTimes() && j.guarantee.Bound > 0:
		j.doubts = append(j.doubts, "the history has no times, which the level "+j.Level+" needs")
	case !h.HasProcesses() && (j.guarantee.Scope != "" || j.guarantee.Model == "" && j.kind.name == register && j.Level != linearizable):
		j.doubts = append(j.doubts, "the history does not show the process of each operation, which the level "+j.Level+" needs")
	}
}

// timeless reports whether r has only anomalies that follow from the order of the operations within each process.
func (j *job) timeless(r checker.Result) bool {
	g, err := guaranteeOf(j.Level)
	if err != nil || g.Scope == "" || j.kind.data() != consistency.Register {
		return false
	}
	sessions := append(consistency.Implied(consistency.Sequential), consistency.Sequential)
	for name := range r.Count() {
		violated := strings.TrimPrefix(name, "not-")
		if name != reads.Phantom && name != reads.Aborted && !slices.Contains(sessions, violated) {
			return false
		}
	}
	return true
}

// summary says in one line how the history was checked.
func (j *job) summary() string {
	var parts []string
	if j.Format != "" {
		parts = append(parts, "format "+j.Format)
	}
	add := func(what, name string, assumed bool, how string) {
		if assumed {
			name += " (" + how + ")"
		}
		parts = append(parts, what+" "+name)
	}
	if j.Model.Name != "" {
		add("model", j.Model.Name, j.guessed, "guessed")
	}
	if j.Level != "" {
		add("level", j.Level, j.defaults, "default")
	}
	if j.Initial != "" {
		parts = append(parts, "initial value "+j.Initial)
	}
	return checker.Short(strings.Join(parts, ", "))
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

// blind reports whether f is an operation that returns no data, such as "write".
func blind(f string) bool {
	return slices.Contains([]string{"write", "put", "delete", "append", "add", "remove", "enqueue", "transfer", "open", "send", "assign", "subscribe"}, f)
}

// reading reports whether f is an operation that changes no data.
func reading(f string) bool { return f == "read" || f == "get" || f == "contains" || f == "poll" }

// activity reports whether h contains a write, and whether it contains a successful read.
func activity(h *history.History) (wrote, read bool) {
	for u := range uses.Of(h, reading).All() {
		ok := h.Type(u.Op) == history.OK || h.Observed(u.Op) != history.None
		wrote = wrote || u.Write
		if read = read || ok && (!u.Write || u.Row < 0 && !blind(h.F(u.Op))); wrote && read {
			break
		}
	}
	return wrote, read
}

// untouched reports whether several updates were tried, but none succeeded and no read found
// anything. For convergence, one is enough.
func (j *job) untouched(h *history.History) bool {
	if j.kind.name == bank || j.kind.name == log || customModel(j.Model) {
		return false
	}
	table, attempts := uses.Of(h, reading), map[int]bool{}
	for u := range table.All() {
		update, ok := u.Write && h.F(u.Op) != "dequeue", h.Type(u.Op) == history.OK
		if ok && (update || !nothing(table.Value(u))) {
			return false
		}
		if update {
			attempts[u.Op] = true
		}
	}
	return len(attempts) > 1 || len(attempts) == 1 && j.Level == eventual
}

// nothing reports whether a read returned what an untouched object has.
func nothing(v any) bool {
	list, isList := v.([]any)
	return v == nil || v == false || v == "" || v == int64(0) || isList && len(list) == 0
}

// customModel reports whether the caller brought a model that this package does not know.
func customModel(s model.Spec) bool {
	return s.New != nil && !slices.ContainsFunc(builtInModels(), func(known model.Spec) bool { return known.Name == s.Name })
}

// builtInModels saves creating the models for each of thousands of small files.
var builtInModels = sync.OnceValue(model.All) //nolint:gochecknoglobals // holds no state
