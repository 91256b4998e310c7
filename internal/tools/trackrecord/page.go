package main

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/suites"
)

const introduction = `# Track record

This page shows how well faultline finds %d real bugs of released servers, all of which have been fixed since.
It also lists the [documented and published anomalies](#documented-and-published-anomalies) that faultline reproduces. ` + "`make track-record`" + ` writes the page.

- **With a test that was written for the bug,** %d showed in at least 4 of 5 runs, and in none of 5 runs of a fixed release.%s
- **Without a hint,** ` + "`faultline hunt`" + ` found %d of the %d that it has searched for, and %d of them within three minutes. [The hunts](#the-hunts) have the limits of this figure.

` + "`faultline suite track-record`" + ` runs [the written tests](../../internal/suites/track-record.yaml). The servers were unmodified, and up to four runs shared two cores.

| bug | release | written test | runs that showed the bug | fixed release | its runs | minutes until a hunt found the bug |
|---|---|---|--:|---|---|---|
`

// earlyMinutes is about as long as somebody waits for a hunt at the terminal.
const earlyMinutes = 3

func (r *record) page() string {
	var rows strings.Builder
	var reproduced, open, found, early, searched int
	for _, b := range r.bugs {
		runs, controls := r.of(b.scenario), r.of(b.control)
		switch {
		case len(runs) < b.scenario.Of || len(controls) < b.control.Of:
			open++
		case count(runs, b.shows)*b.scenario.Of >= b.scenario.Need*len(runs) && count(controls, b.shows) == 0:
			reproduced++
		}
		minutes, f := r.blind(b)
		if minutes != "" {
			searched++
		}
		if f.counts() {
			found++
		}
		if f.counts() && f.Minutes <= earlyMinutes {
			early++
		}
		showed := "not run"
		if len(runs) > 0 {
			showed = fmt.Sprintf("%d of %d", count(runs, b.shows), len(runs))
		}
		row(&rows, b.id+": "+b.title, b.scenario.Test.Version, scenario(b.scenario), showed,
			b.control.Test.Version, verdicts(b, controls), cmp.Or(minutes, "not measured"))
	}
	unmeasured := ""
	if open > 0 {
		unmeasured = fmt.Sprintf(" %d have too few runs to say.", open)
	}
	head := fmt.Sprintf(introduction, len(r.bugs), reproduced, unmeasured, found, searched, early)
	return head + rows.String() + r.series() + r.knownSection()
}

func (r *record) countFindings(matches func(finding) bool) (n int) {
	for _, h := range r.hunts {
		n += count(h.Findings, matches)
	}
	return n
}

func row(b *strings.Builder, cells ...string) { fmt.Fprintf(b, "| %s |\n", strings.Join(cells, " | ")) }

func count[T any](items []T, matches func(T) bool) (n int) {
	for _, item := range items {
		if matches(item) {
			n++
		}
	}
	return n
}

// scenario names the workload and the faults of a case.
func scenario(c suites.Case) string {
	switch t := c.Test; {
	case t.Plan != "":
		return fmt.Sprintf("`%s`, a schedule", t.Workload)
	case t.Nemesis == "none":
		return fmt.Sprintf("`%s`, no fault", t.Workload)
	default:
		return fmt.Sprintf("`%s`, `%s`", t.Workload, t.Nemesis)
	}
}

// verdicts describes the runs of a control.
func verdicts(b bug, runs []run) string {
	if len(runs) == 0 {
		return "not run"
	}
	valid := count(runs, func(r run) bool { return r.Verdict == checker.Valid })
	unknown, showed := count(runs, func(r run) bool { return r.Verdict == checker.Unknown }), count(runs, b.shows)
	parts := []string{fmt.Sprintf("%d of %d valid", valid, len(runs))}
	words := []string{"unknown", "with the bug's anomaly", "with another anomaly"}
	for i, n := range []int{unknown, showed, len(runs) - valid - unknown - showed} {
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, words[i]))
		}
	}
	return strings.Join(parts, ", ")
}

const seriesText = `
## The hunts

Each release had one hunt: ` + "`faultline hunt --system S --version V --for 10m --replays 0`" + `, which ended early once it had shown the bugs of its release.
The hunts ran one at a time with commit 59502ef7 of faultline 0.6.0, on two idle cores of an Intel Xeon at 2.0 GHz.
%s
A bug counts as found if the hunt of its own release showed it, and a check of a fixed release did not. That check is two replays of the run,
or for a crash state a search of at least two minutes.

The hunts raised %d false alarms, which are findings in which the server kept its promises. They reported %d findings as new bugs, and named the others
after [known bugs](../design/hunts.md#known-bugs). [hunts.yaml](../../internal/tools/trackrecord/hunts.yaml) lists each hunt with its seed and its findings.

These figures have three limits:

- The search was developed with these bugs in view, so it may do worse on other bugs. Another seed can also give another result.
- Of the checks of a fixed release, %s were [long enough](../design/hunts.md#experiments) to rule the bug out. The replays of redis#10924 had no verdict.
- Whether a finding is a false alarm is model-labelled: a language model judged it from the history and the logs. So are the causes of the new findings,
  and the names of etcd#13766 and etcd#14685 in the hunt of etcd 3.5.2, which confused bugs with the same symptoms.
`

// series returns the section about the hunts.
func (r *record) series() string {
	if len(r.hunts) == 0 {
		return ""
	}
	falseAlarms := r.countFindings(func(f finding) bool { return strings.HasPrefix(f.Bug, "a false alarm") })
	unnamed := r.countFindings(func(f finding) bool { return f.Unnamed })
	conclusive := "none"
	if n := r.countFindings(func(f finding) bool { return f.Answer == absent }); n > 0 {
		conclusive = strconv.Itoa(n)
	}
	return fmt.Sprintf(seriesText, r.efficiency(), falseAlarms, unnamed, conclusive)
}

const tablesHead = `# The tables of the track record

[The track record](../../../` + pageFile + `) sums these tables up, and has their method.

## The hunts

| release | seed | minutes searched | crash states | runs | unknown runs | findings |
|---|--:|--:|--:|--:|--:|--:|
`

// tables returns the text of tablesFile: a row for each hunt, and for each published anomaly.
func (r *record) tables() string {
	var b strings.Builder
	b.WriteString(tablesHead)
	for _, h := range r.hunts {
		cells := []string{h.System + " " + h.Version, strconv.FormatUint(h.Seed, 10), fmt.Sprintf("%.3g", h.Budget.Minutes())}
		cells = append(cells, h.effort()...)
		row(&b, append(cells, strconv.Itoa(len(h.Findings)))...)
	}
	return b.String() + r.knownTable()
}
