package tradeoff

import (
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/outages"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestAnOutageThatNoClientHasMeasuredIsNotZero(t *testing.T) {
	t.Parallel()
	for atMost, want := range map[time.Duration]string{100 * time.Millisecond: "0 s", 3 * time.Second: "at most 3 s"} {
		r := cutOffRun(t)
		r.Outages = &outages.Report{AtMost: atMost}
		if got := New([]Config{{"a", []Run{r}}}).configs[0].outageText(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAPartialPartitionGetsAColumn(t *testing.T) {
	t.Parallel()
	// run has a write every 0.4 s of the partition, until some time. From then on, it has only the other operations.
	run := func(links string, until int, others ...op) []Run {
		link := cut()
		var cuts []any
		for name := range strings.FieldsSeq(links) {
			cuts = append(cuts, name)
		}
		link.Evidence = map[string]any{"cut": cuts}
		for at := 20; at < until; at += 4 {
			others = append(others, wrote(at, "n2", int64(at)))
		}
		return []Run{measured(t, []rundir.Fault{link}, append(others, saw(90, "n3", int64((until-1)/4*4)))...)}
	}
	configs := []Config{
		{"complete", run("n1>n2 n1>n3 n2>n1 n3>n1", 80)},
		{"on", run("n1>n2 n2>n1", 80, refused(41, "write"))},
		{"stalls", run("n1>n2 n2>n1", 30, refused(41, "write"))},
		{"ring", run("n1>n2 n2>n3 n3>n1", 30, refused(41, "write"))},
		{"idle", run("n1>n2 n2>n1", 30)},
	}
	want := map[string]string{
		"complete": "not tested", "on": "writes go on, 93 % succeed", "idle": "not tested",
		"stalls": "no write for 5.2 s, 75 % succeed", "ring": "no write for 5.2 s, 75 % succeed",
	}
	for _, row := range New(configs).Summary().Rows {
		if cell := row.Cells[len(row.Cells)-1]; withNotes(cell) != want[row.Name] {
			t.Errorf("%s: got %+v", row.Name, cell)
		}
	}
	if header := New(configs[:1]).Summary().Header; header[len(header)-1] == partialColumn {
		t.Errorf("runs without a partial partition have the columns %q", header)
	}
}

func TestTheTimelineShadesEveryPartition(t *testing.T) {
	t.Parallel()
	ring := rundir.Fault{Fault: "partition", Start: 0, End: time.Second, Bit: true, Evidence: map[string]any{"sides": "ring n1 n2 n3"}}
	r := measured(t, []rundir.Fault{ring, cut()}, wrote(45, "n2", 2), saw(90, "n1", 2))
	for _, l := range New([]Config{{"a", []Run{r}}}).lanes().Rows[0].Sides {
		if len(l.Bands) != 1 || len(l.OtherBands) != 1 || l.OtherBands[0].X != 0 {
			t.Errorf("the %s side has the bands %v and %v", l.Side, l.Bands, l.OtherBands)
		}
	}
}
