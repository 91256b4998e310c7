package serve

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/reports/rundir"
)

// query selects and orders the runs of a list.
type query struct {
	Text, Verdict, Sort string
	Down                bool
	Page                int
}

// broken is shown instead of the verdict if the results cannot be read.
const broken = "broken"

func verdicts() []string { return []string{"valid", "invalid", "unknown", "error", broken} }

func (q query) match(e *entry) bool {
	r := e.Results
	texts := []string{e.Name, r.System, r.Version, r.Bug, r.Workload, strings.Join(r.Nemesis, " "), r.On}
	texts = slices.AppendSeq(texts, maps.Keys(r.Totals))
	texts = slices.AppendSeq(texts, maps.Keys(r.Damage)) // the names that the list shows
	for name, value := range settingsOf(r) {
		texts = append(texts, name+"="+value)
	}
	return q.matchTexts(e.Verdict(), texts...)
}

// matchTexts reports whether a run, a hunt or a suite with this verdict and these texts belongs in the list.
func (q query) matchTexts(verdict string, texts ...string) bool {
	if q.Verdict != "" && verdict != q.Verdict {
		return false
	}
	all := strings.ToLower(" " + verdict + " " + strings.Join(texts, " ") + " ")
	for word := range strings.FieldsSeq(strings.ToLower(q.Text)) {
		_, value, _ := strings.Cut(word, "=")
		var found bool
		switch {
		case slices.Contains(verdicts(), word): // "valid" is also a part of "invalid"
			found = word == verdict
		case value != "": // "nodes=3" is also a part of "nodes=30"
			found = strings.Contains(all, word+" ")
		default:
			found = strings.Contains(all, word)
		}
		if !found {
			return false
		}
	}
	return true
}

func (q query) order(a, b *entry) int {
	x, y := a.Results, b.Results
	var by int
	switch q.Sort {
	case "verdict":
		by = cmp.Compare(a.Verdict(), b.Verdict())
	case "system":
		by = cmp.Or(cmp.Compare(x.System, y.System), cmp.Compare(x.Version, y.Version))
	case "workload":
		by = cmp.Compare(x.Workload, y.Workload)
	case "anomalies":
		by = cmp.Compare(x.Found(), y.Found())
	case "operations":
		by = cmp.Compare(x.Ops.Total, y.Ops.Total)
	case "answered":
		by = cmp.Compare(x.Ops.Answered(), y.Ops.Answered())
	default:
		by = x.Started.Compare(y.Started)
	}
	if q.Down {
		by = -by
	}
	return cmp.Or(by, cmp.Compare(b.Name, a.Name))
}

func (q query) of(runs []*entry) []*entry {
	runs = slices.DeleteFunc(slices.Clone(runs), func(e *entry) bool { return !q.match(e) })
	slices.SortFunc(runs, q.order)
	return runs
}

// settingsOf returns the options and modes of a run, and the flags that no column shows, by their names.
func settingsOf(r rundir.Results) map[string]string {
	all := map[string]string{"image": r.Image, "binary": r.Binary, "client": r.Client}
	if r.Nodes > 0 {
		all["nodes"] = strconv.Itoa(r.Nodes)
	}
	if r.Concurrency > 0 {
		all["concurrency"] = strconv.Itoa(r.Concurrency)
	}
	maps.Copy(all, r.Settings)
	maps.Copy(all, r.Options)
	maps.DeleteFunc(all, func(name, value string) bool { return value == "" || name == rundir.FailoverOption })
	return all
}

// commonSettings returns for each system the settings that all its runs have, with the same value.
func commonSettings(runs []*entry) map[string]map[string]string {
	bySystem := map[string]map[string]string{}
	for _, e := range runs {
		own := settingsOf(e.Results)
		if common, seen := bySystem[e.Results.System]; seen {
			maps.DeleteFunc(common, func(name, value string) bool { return own[name] != value })
		} else {
			bySystem[e.Results.System] = own
		}
	}
	return bySystem
}

// A row is a run in the list, with the settings in which it differs from another run of its system.
type row struct {
	*entry

	// Given has those that the user or a default has set, and Drawn those that the seed has chosen.
	Given, Drawn []string
}

func newRow(e *entry, common map[string]string) row {
	r, own := row{entry: e}, settingsOf(e.Results)
	for _, name := range slices.Sorted(maps.Keys(own)) {
		switch text := name + "=" + own[name]; {
		case common[name] == own[name]:
		case slices.Contains(e.Results.Drawn, name):
			r.Drawn = append(r.Drawn, text)
		default:
			r.Given = append(r.Given, text)
		}
	}
	return r
}
