//go:build !short

package tests_test

import (
	"context"
	"errors"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"
	tc "github.com/testcontainers/testcontainers-go"

	"github.com/faultline-dev/faultline/clients/postgres"
	"github.com/faultline-dev/faultline/faultlinetc"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

// serverAt stands for a container whose port is at an address.
type serverAt struct {
	tc.Container

	address string
}

func (*serverAt) GetContainerID() string { return "own" }

func (s *serverAt) PortEndpoint(context.Context, string, string) (string, error) {
	return s.address, nil
}

func TestIntegrationHuntLeavesPostgresAsItWas(t *testing.T) {
	c, _ := dockertest.Up(t, postgres.System(), 1, nil, "")
	address := c.Nodes()[0].Ports["sql"]
	own, err := pgx.Connect(t.Context(), "postgres://postgres@"+address)
	must(t, err)
	defer func() { _ = own.Close(t.Context()) }()
	_, err = own.Exec(t.Context(), "CREATE SEQUENCE ids; ALTER SEQUENCE ids RESTART WITH 100; CREATE TABLE seen (k text)")
	must(t, err)
	query := func(text string) faultlinetc.Operation[string] {
		return func(ctx context.Context, url string, _ faultlinetc.Call) (result any, _ error) {
			db, err := pgx.Connect(ctx, url)
			if err != nil {
				return nil, err
			}
			defer func() { _ = db.Close(ctx) }()
			err = db.QueryRow(ctx, text).Scan(&result)
			return result, err
		}
	}
	type operations = map[string]faultlinetc.Operation[string]
	faultlinetc.Hunt(t, faultlinetc.Operations[string]{
		Connect: func(_ context.Context, s faultlinetc.Servers) (string, error) {
			if !strings.HasSuffix(s["postgres"].URL, "?sslmode=disable") {
				return "", errors.New("pq: SSL is not enabled on the server") // as lib/pq says
			}
			return s["postgres"].URL, nil
		},
		Setup:      query("INSERT INTO seen SELECT 'slow' FROM pg_sleep(0.1) RETURNING k"), // so its data are saved
		Operations: operations{"visit": query("INSERT INTO seen VALUES ('a') RETURNING k")},
		Observers:  operations{"visited": query("SELECT count(*) > 1 FROM seen")},
	}, faultlinetc.Store{Container: &serverAt{address: address}, System: postgres.System()})
	var next, rows int
	must(t, own.QueryRow(t.Context(), "SELECT nextval('ids'), count(*) FROM seen").Scan(&next, &rows))
	if next != 100 || rows != 0 {
		t.Errorf("after the hunt, the next id is %d, and %d rows are left", next, rows)
	}
}

// fatalLog is a test whose fatal error is only noted, and ends its goroutine.
type fatalLog struct{ errorLog }

func (l *fatalLog) Fatalf(format string, args ...any) {
	l.Errorf(format, args...)
	runtime.Goexit()
}

func TestIntegrationHuntStopsWhatItCannotUndo(t *testing.T) {
	c, _ := dockertest.Up(t, postgres.System(), 1, nil, "")
	address := c.Nodes()[0].Ports["sql"]
	execute := func(ctx context.Context, url, sql string) error {
		db, err := pgx.Connect(ctx, url)
		if err != nil {
			return err
		}
		_, err = db.Exec(ctx, sql)
		return errors.Join(err, db.Close(ctx))
	}
	own := "postgres://postgres@" + address
	must(t, execute(t.Context(), own, "CREATE AGGREGATE total (int) (sfunc = int4pl, stype = int)"))
	drop := func(ctx context.Context, url string, _ faultlinetc.Call) (any, error) {
		return true, execute(ctx, url, "SELECT 1; drop aggregate total (int)")
	}
	log := &fatalLog{errorLog{TB: t}}
	var hunting sync.WaitGroup
	hunting.Go(func() {
		faultlinetc.Hunt(log, faultlinetc.Operations[string]{
			Connect:   func(_ context.Context, s faultlinetc.Servers) (string, error) { return s["postgres"].URL, nil },
			Observers: map[string]faultlinetc.Operation[string]{"drop": drop},
		}, faultlinetc.Store{Container: &serverAt{address: address}, System: postgres.System()})
	})
	hunting.Wait()
	if !strings.Contains(log.text, "could not undo") {
		t.Errorf("the failure is: %s", log.text)
	}
	must(t, execute(t.Context(), own, "SELECT total(1)"))
}
