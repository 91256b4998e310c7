package faultlinetc

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	helper "github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

// converse gives a program some operations with a time limit of 50 ms, and returns what it has printed.
func converse(t *testing.T, p Program, operations ...string) string {
	t.Helper()
	described, err := p.describe()
	must(t, err)
	in := strings.NewReader(`{"timeout":0.05,"ttl":2}` + "\n" + strings.Join(operations, "\n") + "\n")
	var out strings.Builder
	must(t, described.on(func(helper.Cluster) Servers { return nil }).Serve(t.Context(), in, &out))
	return out.String()
}

func connectNowhere(context.Context, Servers) (int64, error) { return 7, nil }

func TestALockDeclaresAndAnswersLikeAClientProgram(t *testing.T) {
	var granted context.Context
	lock := Lock[int64]{
		Connect: connectNowhere, Promise: "fenced-data", Shares: true, Token: func(client int64) int64 { return client },
		Acquire: func(ctx context.Context, _ int64, h Hold) (bool, error) {
			if h.Shared {
				<-ctx.Done()
				return false, ctx.Err()
			}
			granted = ctx //nolint:fatcontext // a library may keep it like this
			return h.TTL == 2*time.Second, nil
		},
		Release: func(context.Context, int64, Hold) error { return nil },
	}
	got := converse(t, lock,
		`{"id":1,"f":"acquire","key":"k","value":{"owner":"a","ttl":2}}`,
		`{"id":2,"f":"acquire","key":"k","value":{"owner":"b","shared":true}}`)
	for _, want := range []string{`"lock":"fenced-data"`, `"shared":true`, `"id":1,"type":"ok","value":7`, "deadline exceeded"} {
		if !strings.Contains(got, want) {
			t.Errorf("the answers lack %s:\n%s", want, got)
		}
	}
	if granted.Err() != nil {
		t.Errorf("the context of a granted lock has ended: %v", granted.Err())
	}
	lock.Promise = ""
	if got := converse(t, lock, `{"id":1,"f":"release"}`); !strings.Contains(got, `"lock":"exclusion",`) {
		t.Errorf("the default promise is not that of the command:\n%s", got)
	}
}

func TestConnectLearnsTheLease(t *testing.T) {
	got := converse(t, Lock[time.Duration]{
		Connect: func(ctx context.Context, _ Servers) (time.Duration, error) { return Lease(ctx), nil },
		Acquire: func(_ context.Context, lease time.Duration, h Hold) (bool, error) { return lease == h.TTL, nil },
		Release: func(context.Context, time.Duration, Hold) error { return nil },
	}, `{"id":1,"f":"acquire","key":"k","value":{"owner":"a","ttl":2}}`)
	if !strings.Contains(got, `"id":1,"type":"ok"`) {
		t.Errorf("Connect and Acquire have different leases:\n%s", got)
	}
}

func TestACacheAsideAnswersLikeAClientProgram(t *testing.T) {
	stored := map[string]string{}
	got := converse(t, CacheAside[int64]{
		Connect: connectNowhere, Staleness: 3 * time.Second,
		Write: func(_ context.Context, _ int64, key, value string) error { stored[key] = value; return nil },
		Read:  func(context.Context, int64, string) (string, error) { return "4", nil },
		Load:  func(_ context.Context, _ int64, key string) (string, error) { return stored[key], nil },
	}, `{"id":1,"f":"write","key":"k","value":5}`, `{"id":2,"f":"read","key":"k"}`, `{"id":3,"f":"load","key":"k"}`)
	for _, want := range []string{`"staleness":3`, `"id":2,"type":"ok","value":"4"`, `"id":3,"type":"ok","value":"5"`} {
		if !strings.Contains(got, want) {
			t.Errorf("the answers lack %s:\n%s", want, got)
		}
	}
}

func TestIncompleteProgramsAreRefused(t *testing.T) {
	fenced := Lock[int64]{
		Connect: connectNowhere, Promise: "fenced-data",
		Acquire: func(context.Context, int64, Hold) (bool, error) { return true, nil },
		Release: func(context.Context, int64, Hold) error { return nil },
	}
	for want, p := range map[string]Program{
		"needs Token": fenced, "Acquire and Release": Lock[int64]{}, "Set and Delete": Cache[int64]{Connect: connectNowhere},
		"at least one operation": Operations[int64]{Connect: connectNowhere}, "Load and Write": CacheAside[int64]{},
	} {
		if _, err := p.describe(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestACallerThatHasGivenUpDoesNotRelyOnRenewals(t *testing.T) {
	began := make(chan struct{})
	described, err := Lock[int64]{
		Connect: connectNowhere, Renews: true,
		Acquire: func(ctx context.Context, _ int64, _ Hold) (bool, error) {
			close(began)
			<-ctx.Done()
			return true, nil
		},
		Release: func(context.Context, int64, Hold) error { return nil },
	}.describe()
	must(t, err)
	in, send := io.Pipe()
	go func() {
		defer func() { _ = send.Close() }()
		_, _ = io.WriteString(send, `{"timeout":30}`+"\n"+`{"id":1,"f":"acquire","key":"k","value":{"owner":"a"}}`+"\n")
		select {
		case <-began:
			_, _ = io.WriteString(send, `{"cancel":true}`+"\n")
		case <-t.Context().Done():
		}
	}()
	var out strings.Builder
	must(t, described.on(func(helper.Cluster) Servers { return nil }).Serve(t.Context(), in, &out))
	for _, want := range []string{`"cancels":true`, `"id":1,"type":"ok"`, `{"lost":"a"}`} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the answers lack %s:\n%s", want, &out)
		}
	}
}
