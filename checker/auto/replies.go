package auto

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/auto/internal/replies"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// foldedReplies returns Options.Replies with faultline's spelling of the names.
func (o Options) foldedReplies() (map[string]string, error) {
	folded := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(o.Replies)) {
		meaning := o.Replies[name]
		if !slices.Contains(replies.Meanings(), meaning) {
			return nil, fmt.Errorf("--reply %s=%s: unknown meaning %[2]q; expected one of %s",
				name, meaning, strings.Join(replies.Meanings(), ", "))
		}
		folded[fold(name)] = meaning
	}
	return folded, nil
}

// subjectOfReplies returns v for package replies.
func (j *job) subjectOfReplies(ctx context.Context, v view) *replies.Subject {
	s := &replies.Subject{
		H: v.h, Source: j.source, Weak: j.Level != linearizable, ModelNamed: !j.guessed, Note: j.note,
		From: func(i int) int { return i },
		Data: map[string]replies.Data{
			register: replies.Register, kv: replies.Register, counter: replies.Counter, set: replies.Set,
			broadcast: replies.Set, queue: replies.Queue, mutex: replies.Lock,
		}[j.kind.name],
		Declared:  func(f string) string { return j.Replies[fold(f)] },
		Check:     func(edit replies.Edit) checker.Result { return j.checkEdited(ctx, v, edit) },
		Search:    func(edit replies.Edit, m model.Spec) checker.Result { return j.search(ctx, v, edit, m) },
		Run:       func(c checker.Checker) checker.Result { return j.run(ctx, v, c) },
		RunEdited: func(edit replies.Edit, c checker.Checker) checker.Result { return j.runEdited(ctx, v, edit, c) },
	}
	if v.from != nil {
		from := make([]int, v.h.Len())
		for i := range from {
			from[i] = j.source.At(v.origin(v.h.Index(i)))
		}
		s.From = func(i int) int { return from[i] }
	}
	if j.Initial != "" {
		s.Initial = literal(j.Initial)
	}
	return s
}

// translate returns v with the replies and errors whose meaning is clear in the terms of the model.
func (j *job) translate(ctx context.Context, v view) (view, error) {
	for _, name := range slices.Sorted(maps.Keys(j.Replies)) {
		if !slices.ContainsFunc(j.source.Fs(), func(f string) bool { return fold(f) == name }) {
			j.note("the history has no operation %q, which --reply names", name)
		}
	}
	return j.edited(ctx, v, j.subjectOfReplies(ctx, v).Translate()...)
}

// edited applies edits to v. A process continues under a new number after an unknown outcome.
func (j *job) edited(ctx context.Context, v view, edits ...replies.Edit) (view, error) {
	if len(edits) == 0 {
		return v, nil
	}
	spare, successors := spareProcesses(v.h), map[history.Process]history.Process{}
	return j.rewrite(ctx, v, func(i int, e history.Event, add func(history.Event)) {
		for _, edit := range edits {
			edit(i, &e)
		}
		if p, found := successors[e.Process]; found {
			e.Process = p
		}
		if e.Type == history.Info {
			successors[v.h.Process(i)] = spare()
		}
		add(e)
	})
}

// checkEdited checks a variant of v.
func (j *job) checkEdited(ctx context.Context, v view, edit replies.Edit) checker.Result {
	trial := *j // its notes and doubts are dropped
	trial.notes, trial.doubts = nil, nil
	v, err := trial.edited(ctx, v, edit)
	if err != nil {
		return checker.Result{Reason: err.Error()}
	}
	r, err := trial.checkCompletions(ctx, v)
	if err != nil {
		return checker.Result{Reason: err.Error()}
	}
	return r
}

// search checks whether a variant of v is linearizable for a model of its own.
func (j *job) search(ctx context.Context, v view, edit replies.Edit, m model.Spec) checker.Result {
	v, err := j.edited(ctx, v, edit)
	if err != nil {
		return checker.Result{Reason: err.Error()}
	}
	o := j.Options.Options
	o.Model, o.Timeout = m, j.left()
	o.Porcupine = nil // its child process knows only the models that have names
	if o.Engine != linear.Porcupine && customModel(m) {
		o.Engine = linear.Search
	}
	return j.run(ctx, v, linear.New(o))
}

// runEdited runs a further checker on a variant of v.
func (j *job) runEdited(ctx context.Context, v view, edit replies.Edit, c checker.Checker) checker.Result {
	v, err := j.edited(ctx, v, edit)
	if err != nil {
		return checker.Result{Reason: err.Error()}
	}
	return j.run(ctx, v, c)
}

// run runs a further checker on v.
func (j *job) run(ctx context.Context, v view, c checker.Checker) checker.Result {
	if j.Timeout > 0 && c.Name() != "linear" { // linear verifies its witnesses after the timeout
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, j.deadline)
		defer cancel()
	}
	r := c.Check(ctx, v.h)
	eachAnomaly(&r, v.renumber)
	j.ignore(&r, c.Name() != "linear")
	return r
}
