//go:build !short

package tests_test

import (
	"context"
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/appdata"
	"github.com/faultline-dev/faultline/clients/internal/resettest"
	"github.com/faultline-dev/faultline/clients/postgres"
	"github.com/faultline-dev/faultline/docker"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

// An application uses a server that faultline resets.
type application struct {
	*testing.T

	cluster *docker.Cluster
}

func (a application) connect(database string) *pgx.Conn {
	store := postgres.System().Drivers.Stores[0]
	url := store.URL(a.cluster.Nodes()[0].Ports[store.Port], clients.Access{Database: database})
	db, err := pgx.Connect(a.Context(), url)
	resettest.Must(a, err)
	a.Cleanup(func() { _ = db.Close(context.Background()) })
	return db
}

func (a application) exec(db *pgx.Conn, statements string) {
	a.Helper()
	_, err := db.Exec(a.Context(), statements)
	resettest.Must(a, err)
}

func (a application) expect(db *pgx.Conn, query, want string) {
	a.Helper()
	var got string
	resettest.Must(a, db.QueryRow(a.Context(), "SELECT ("+query+")::text").Scan(&got))
	if got != want {
		a.Errorf("%s is %s, expected %s", query, got, want)
	}
}

// irrelevant matches what may differ between two dumps of the same data.
var irrelevant = regexp.MustCompile(`(?m)^\\(un)?restrict .*| VALID UNTIL 'infinity'|ANY .*ARRAY.*`)

// dump returns what pg_dumpall prints, which is an independent description of the whole server.
func (a application) dump() []string {
	command := strings.Fields("pg_dumpall --no-sync -h 127.0.0.1 -U postgres -f /tmp/dump")
	_, err := a.cluster.Exec(a.Context(), "n1", command)
	resettest.Must(a, err)
	var text string
	resettest.Must(a, a.connect("").QueryRow(a.Context(), "SELECT pg_read_file('/tmp/dump')").Scan(&text))
	return strings.Split(irrelevant.ReplaceAllString(text, ""), "\n")
}

func (a application) expectDump(want []string) {
	a.Helper()
	got := a.dump()
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			a.Fatalf("the dump has\n%.600s\nexpected\n%.600s", strings.Join(got[i:], "\n"), strings.Join(want[i:], "\n"))
		}
	}
}

func TestIntegrationReset(t *testing.T) {
	c, _ := dockertest.Up(t, postgres.System(), 1, map[string]string{"locale": "en_US"}, "")
	a := application{t, c}
	db := a.connect("")
	a.expect(db, "'É' ILIKE 'é' AND 'a' < 'B'", "true")
	a.expect(db, "SELECT count(*) FROM pg_timezone_names WHERE name = 'Europe/Berlin'", "1")
	a.exec(db, "CREATE DATABASE unrelated")
	unrelated := a.connect("unrelated")
	a.exec(unrelated, "CREATE SEQUENCE ids; ALTER SEQUENCE ids RESTART WITH 100")
	first := resettest.Save(t, postgres.System(), c)
	original := a.dump()

	script, err := os.ReadFile("testdata/reset.sql")
	resettest.Must(a, err)
	sections := strings.Split(string(script), "\n-- change: ")
	a.exec(db, sections[0])
	store := resettest.Save(t, postgres.System(), c)
	saved := a.dump()
	for _, section := range sections[1:] {
		name, statements, _ := strings.Cut(section, "\n")
		t.Run(name, func(t *testing.T) {
			a := application{t, c}
			a.exec(db, statements)
			resettest.Must(a, store.(appdata.Database).AdvanceSequences(t.Context(), func(int) int64 { return 1000 }))
			resettest.Must(a, store.Restore(t.Context()))
			a.expectDump(saved)
			a.expect(db, `SELECT n FROM "My Shop".stale`, "1") // dumps lack the rows of views
		})
	}

	a.exec(db, `DROP AGGREGATE total(int); DELETE FROM "My Shop".events`)
	err = store.Restore(t.Context())
	if !errors.Is(err, appdata.ErrIrreversible) || !strings.Contains(err.Error(), "aggregate public.total") {
		t.Errorf("the loss of an aggregate gives %v", err)
	}
	a.expect(db, `SELECT count(*) FROM "My Shop".events`, "2")

	resettest.Must(a, first.Restore(t.Context()))
	a.expectDump(original)
	a.expect(unrelated, "nextval('ids')", "100")
}
