package service

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/tests/fakestore"
)

// expect compares some values with their printed form.
func expect(t *testing.T, want string, got ...any) {
	t.Helper()
	if text := fmt.Sprintln(got...); text != want+"\n" {
		t.Errorf("got %q, want %q", text, want)
	}
}

func TestWhenAFormationIsSettled(t *testing.T) {
	const s = time.Second
	f := Formation{Writers: []string{"n1"}}
	expect(t, "false true", Formation{}.isSettled(3, 0, time.Hour, s), f.isSettled(1, 0, 0, s))
	expect(t, "false true", f.isSettled(3, 0, s/10, s), f.isSettled(3, 0, leastRefusal, s))
	expect(t, "false true", f.isSettled(3, 4*s, s, s), f.isSettled(3, 4*s, 2*s, s))
	f.Silent = true
	expect(t, "false true", f.isSettled(3, 0, s, 2*s), f.isSettled(3, 0, 2*s, 2*s))
}

func TestWhichFailuresOfANodeAreUnusual(t *testing.T) {
	one, both, no := []string{"n1"}, []string{"n1", "n2"}, fakestore.ErrRefused
	for want, f := range map[string]Formation{
		"true true true":    {Writers: both, Readers: both},
		"false true true":   {Writers: one, Readers: both},
		"false false true":  {Writers: one, Readers: one},
		"false false false": {Writers: one, Readers: one, Silent: true},
	} {
		unusual := func(a attempt) bool { return f.unusual(2, &a) != nil }
		silence := attempt{write: no, read: no, silent: true}
		expect(t, want, unusual(attempt{write: no}), unusual(attempt{write: no, read: no}), unusual(silence))
	}
}

func TestTheMostTellingError(t *testing.T) {
	no := fakestore.ErrRefused
	why := func(all ...*attempt) string { return fmt.Sprint(whyNoService([]string{"n1", "n2"}, all)) }
	expect(t, "false a read at n2 fails: refused", why(&attempt{write: no}, &attempt{read: no}))
	expect(t, "true a write at n1 fails: the client lacks the operation", why(&attempt{write: errLacksMethods}, &attempt{read: no}))
	expect(t, "true", isClientBug(errors.New(evidence.NotUnderstood)))
	expect(t, "true false", isClientBug(&clientprogram.ProgramError{Err: no, Fatal: true}), isClientBug(&clientprogram.ProgramError{Err: no}))
}

func TestSilence(t *testing.T) {
	silent := func(took time.Duration, err error) bool { return isSilence(Answer{Took: took}, err, 100) }
	no := fakestore.ErrRefused
	expect(t, "false false true", silent(99, nil), silent(40, no), silent(41, no))
	expect(t, "true true", silent(0, sessionError{no}), silent(0, context.DeadlineExceeded))
}

func TestWhatAnExchangeShows(t *testing.T) {
	const patience = 20 * time.Second
	nothing, other := &Answer{}, &Answer{reply: history.Reply{Value: "x"}}
	for e, want := range map[exchange][3]linkage{
		{stored: true}:                          {oneCluster, oneCluster, oneCluster},
		{stored: true, apart: 1, own: other}:    {stillOpen, stillOpen, separate},
		{stored: true, apart: 1, granted: true}: {stillOpen, stillOpen, separate},
		{granted: true, apart: 2}:               {leftToRun, leftToRun, leftToRun},
		{own: nothing}:                          {stillOpen, forgetful, forgetful},
		{own: other}:                            {stillOpen, stillOpen, garbled},
		{}:                                      {stillOpen, stillOpen, leftToRun},
	} {
		for i, waited := range []time.Duration{time.Second, storedWithin, patience} {
			if got := e.conclude(waited, patience); got != want[i] {
				t.Errorf("%+v after %v: got %v, want %v", e, waited, got, want[i])
			}
		}
	}
}

func TestWhichAnswersShowAMark(t *testing.T) {
	for workload, c := range map[string]struct{ mark, empty, other any }{
		"register": {marker, nil, int64(1)},
		"set":      {true, false, "x"},
		"counter":  {int64(1), int64(0), "x"},
		"bank":     {[]any{marker}, []any{}, []any{1}},
		"rmw":      {[]history.Mop{{Value: marker}}, []history.Mop{{}}, []history.Mop{}},
		"append":   {[]history.Mop{{Value: []any{marker}}}, []history.Mop{{Value: []any{}}}, "x"},
	} {
		k, _ := kindOf(workload, nil, false)
		expect(t, workload+" true false false", workload, k.shows(c.mark), k.shows(c.empty), k.shows(c.other))
		expect(t, workload+" false true false", workload, isEmpty(c.mark), isEmpty(c.empty), isEmpty(c.other))
	}
}

func TestWhichWorkloadProbesUse(t *testing.T) {
	program, builtIn := new(fakestore.Store).System().Methods(), struct{ register }{}
	expect(t, "cache lock", workloadFor(program, "cache-aside"), workloadFor(program, "lock"))
	expect(t, "register set", workloadFor(builtIn, "cache-aside"), workloadFor(builtIn, "set"))
	expect(t, "", workloadFor(nil, "lock"))
}
