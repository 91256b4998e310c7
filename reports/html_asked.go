package reports

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func (p *page) facts() {
	r, first := p.R, p.Workloads[0]
	add := p.Facts.add
	if p.Foreign {
		add("History", r.Run)
	} else {
		add("System", subject(r))
	}
	add("Workload", strings.ReplaceAll(r.Workload, ",", ", "))
	add("Faults", strings.Join(r.RequestedFaults(), ", "))
	load := phrase.Plural(r.Nodes, "node") + ", " + phrase.Plural(r.Concurrency, "client")
	if h := first.src.History; r.Concurrency == 0 && h != nil {
		load = phrase.Plural(r.Nodes, "node") + ", " + phrase.Plural(processCount(h), "process")
	}
	if r.Nodes > 0 {
		add("Cluster", load+labelled(", on ", r.On))
	}
	if r.Ops.Total > 0 {
		add("Operations", fmt.Sprintf("%s, %s answered", phrase.Thousands(r.Ops.Total), percent(r.Ops.Answered())))
	}
	if t := p.whole.Test; t != nil && r.Duration > 0 && r.Duration < t.Time {
		add("Lasted", short(r.Duration)+" of "+short(t.Time))
	} else if r.Duration > 0 && !first.Untimed {
		add("Lasted", short(r.Duration))
	}
	if !p.Foreign {
		add("Seed", strconv.FormatUint(r.Seed, 10))
	}
	add("Settings", p.settings())
	if t := p.whole.Test; t != nil {
		p.asked(*t)
	}
	for _, w := range p.workloads {
		if w.Test != nil {
			p.about(w.Test.About)
		}
	}
}

// processCount returns the number of processes with operations.
func processCount(h *history.History) int {
	seen := map[history.Process]bool{}
	for i := range h.Len() {
		seen[h.Process(i)] = true
	}
	return len(seen)
}

func (p *page) asked(t rundir.Test) {
	add := p.Asked.add
	add("Command", shell.Join(append([]string{"faultline"}, t.Argv...)...))
	add("System", strings.TrimSpace(t.System+" "+t.Version))
	add("Image", t.Image)
	add("Binary", t.Binary)
	add("Configuration", t.Config)
	add("Planted bug", bugWords(p.R))
	add("Workload", t.Workload)
	add("Faults", strings.Join(t.Nemesis, ", "))
	add("Environment", t.On)
	add("Nodes", strings.Join(t.Nodes, ", "))
	add("Generator", fmt.Sprintf("%s on %s, %s%s", phrase.Plural(t.Concurrency, "client"), phrase.Plural(t.Keys, "key"), pace(t.Rate), mix(p.R.Ops)))
	add("Time", short(t.Time))
	add("Seed", strconv.FormatUint(t.Seed, 10))
	for _, k := range slices.Sorted(maps.Keys(t.Options)) {
		add("Option "+k, t.Options[k])
	}
	add("Check budget", short(t.Check.Timeout)+", "+bytesWords(t.Check.Memory))
	add("Faultline", strings.TrimSpace(t.Faultline.Version+" "+t.Faultline.Commit+" "+t.Faultline.Go))
	add("Machine", strings.TrimSpace(fmt.Sprintf("%s/%s, %s %s", t.Host.OS, t.Host.Arch, phrase.Plural(t.Host.CPUs, "CPU"), t.Host.Kernel)))
	for _, k := range slices.Sorted(maps.Keys(t.Versions)) {
		add("Version of "+k, t.Versions[k])
	}
}

// mix returns the share of each kind of operation, for example ": 61 % read, 39 % write".
func mix(o rundir.Ops) string {
	var kinds []string
	for _, f := range slices.Sorted(maps.Keys(o.ByF)) {
		kinds = append(kinds, percent(float64(o.ByF[f].Total)/float64(max(1, o.Total)))+" "+f)
	}
	return labelled(": ", phrase.List(kinds))
}

func pace(rate float64) string {
	if rate == 0 {
		return "each as fast as possible"
	}
	return rateText(rate)
}
