//go:build !short

package tests_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients/appdata"
	"github.com/faultline-dev/faultline/clients/internal/resettest"
	"github.com/faultline-dev/faultline/clients/postgres"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

func TestIntegrationTimePassesForEveryType(t *testing.T) {
	c, _ := dockertest.Up(t, postgres.System(), 1, nil, "")
	a := application{t, c}
	db := a.connect("")
	a.exec(db, `SET timezone = utc; CREATE DOMAIN deadline AS timestamptz; CREATE TYPE claim AS (worker text, since timestamp[]);
		CREATE TABLE jobs (id int GENERATED ALWAYS AS IDENTITY, due deadline, day date, opens time, held tsrange, free datemultirange,
			claims claim[], unset tstzrange, late timestamp GENERATED ALWAYS AS (lower(held)) STORED);
		CREATE TABLE slots (id int GENERATED ALWAYS AS IDENTITY, at timestamp UNIQUE);
		CREATE TABLE events (at timestamp) PARTITION BY RANGE (at);
		CREATE TABLE events_may PARTITION OF events FOR VALUES FROM ('2030-05-01') TO ('2030-06-01')`)
	store := resettest.Save(t, postgres.System(), c)
	a.exec(db, `INSERT INTO jobs (due, day, opens, held, free, claims) VALUES ('2030-05-03 12:00', '2030-05-03', '12:00',
			'(2030-05-03 12:00,)', '{[2030-05-03,2030-05-05)}', ARRAY[ROW('w', '{2030-05-03 12:00}')::claim, NULL]);
		INSERT INTO slots (at) VALUES ('2030-05-04 14:00'), ('2030-05-03 12:00'); INSERT INTO events VALUES ('2030-05-01')`)

	changes, err := store.(appdata.Readable).Changes(t.Context())
	resettest.Must(t, err)
	text, err := json.Marshal(changes)
	if err != nil || len(changes) != 3 || !strings.Contains(string(text), `"worker":"w"`) {
		t.Errorf("the changes are %s", text)
	}

	aging, err := store.(appdata.Dated).Age(t.Context(), 26*time.Hour)
	if err != nil || !aging.Moved || !slices.Equal(aging.Unmoved, []string{"the table events_may"}) {
		t.Errorf("got %+v, %v", aging, err)
	}
	a.expect(db, "SELECT concat_ws(' ', due, day, opens, held, free, claims[1].since, claims[2], unset, late) FROM jobs",
		`2030-05-02 10:00:00+00 2030-05-02 10:00:00 ("2030-05-02 10:00:00",) {[2030-05-02,2030-05-04)} `+
			`{"2030-05-02 10:00:00"} 2030-05-02 10:00:00`)
	a.expect(db, "SELECT string_agg(at::text, ', ' ORDER BY id) FROM slots", "2030-05-03 12:00:00, 2030-05-02 10:00:00")
}
