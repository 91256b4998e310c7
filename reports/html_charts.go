package reports

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func (p *pageWorkload) charts() {
	h, faults := p.src.History, p.R.Faults
	for _, name := range slices.Sorted(maps.Keys(p.colors)) {
		of := slices.DeleteFunc(slices.Clone(faults), func(f rundir.Fault) bool { return f.Fault != name })
		p.Strips = append(p.Strips, strip{name, p.colors[name], bands(of, p.length, p.colors)})
	}
	all := newSeries(h, -1, p.length)
	lo, hi := decades(all.lo, all.hi)
	p.Latency = all.latencyChart("Latency", lo, hi, faults, p.colors)
	p.Rate = all.rateChart("Operations per second, by outcome", roundUp(all.peak()), faults, p.colors)
	if len(h.Nodes()) < 2 {
		return
	}
	type named struct {
		name string
		s    *series
	}
	var nodes []named
	top := 0.0
	for i, n := range h.Nodes()[:min(len(h.Nodes()), maxNodeCharts)] {
		s := newSeries(h, i, p.length)
		nodes = append(nodes, named{n, s})
		top = max(top, s.peak())
	}
	slices.SortFunc(nodes, func(a, b named) int { return strings.Compare(a.name, b.name) })
	for _, n := range nodes {
		text := fmt.Sprintf("%s ok, %s fail, %s info", phrase.Thousands(n.s.count[0]), phrase.Thousands(n.s.count[1]), phrase.Thousands(n.s.count[2]))
		p.NodeCharts = append(p.NodeCharts, nodeCharts{
			n.name, text,
			n.s.latencyChart("Latency at "+n.name, lo, hi, faults, p.colors),
			n.s.rateChart("Operations per second at "+n.name, roundUp(top), faults, p.colors),
		})
	}
}

const maxNodeCharts = 9

func (s *series) peak() float64 { return slices.Max(slices.Concat(s.rate[:]...)) }
