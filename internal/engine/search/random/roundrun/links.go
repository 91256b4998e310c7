package roundrun

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/facts/lineup"
	"github.com/faultline-dev/faultline/nemesis"
)

// This file has the rounds that cut single links. A node that cannot reach the leader need not serve then, so such a
// round waits only for a majority.

// sidesOf returns the nodes on the sides of each cut of a round that has not begun.
func (p *player) sidesOf(r nemesis.Round) (cuts [][][]string) {
	for _, entry := range r.Cut {
		var sides [][]string
		for _, side := range nemesis.Groups(entry) {
			sides = append(sides, p.lineup.Nodes(side))
		}
		cuts = append(cuts, sides)
	}
	return cuts
}

func cutWords(sides [][]string) string {
	if len(sides) > 2 {
		return fmt.Sprintf("The links between %s are cut.", partitionOf(sides))
	}
	return fmt.Sprintf("%s cannot reach %s.", phrase.List(sides[0]), phrase.List(sides[1]))
}

// partitionOf returns the variant of the fault partition that separates the sides.
func partitionOf(sides [][]string) string {
	var names []string
	for _, side := range sides {
		names = append(names, strings.Join(side, "+"))
	}
	return strings.Join(names, "|")
}

// cutLinks cuts the links of a round. It returns the cuts of the round before, which the caller must revert.
func (p *player) cutLinks(ctx context.Context, r nemesis.Round) (earlier []*nemesis.Injection) {
	earlier, p.cuts = p.cuts, nil
	p.watcher.cut, p.watcher.served = map[cluster.Link]bool{}, nil
	for _, sides := range p.sidesOf(r) {
		cut := p.faults.Start(ctx, r.Step("partition:"+partitionOf(sides)))
		if !cut.Active() {
			p.notAsWritten(fmt.Errorf("the links %s could not be cut", partitionOf(sides)))
		}
		p.cuts = append(p.cuts, cut)
		for _, side := range sides {
			for _, to := range lineup.Except(slices.Concat(sides...), side) {
				for _, from := range side {
					p.watcher.cut[cluster.Link{From: from, To: to}] = true
				}
			}
		}
	}
	return earlier
}

// isWhole reports whether all nodes can reach each other.
func (w *watcher) isWhole(l lineup.Lineup) bool { return len(l.Absent)+len(w.cut) == 0 }

// serving returns the lineup for the clients, in which the nodes that the cut links keep from serving are away.
func (w *watcher) serving(l lineup.Lineup) lineup.Lineup {
	if len(w.cut) == 0 {
		return l
	}
	return l.Without(slices.Concat(l.Absent, lineup.Except(l.Connected, w.served)))
}

// awaitMajority waits until `least` nodes serve, and returns their leader if it is visible.
func (w *watcher) awaitMajority(ctx context.Context, l lineup.Lineup, least int) (leader string, err error) {
	if w.served, err = w.awaitService(ctx, l.Connected, min(least, len(l.Connected))); err != nil {
		return "", err
	}
	if len(w.leadersOf) == 0 {
		return w.onlyWriter(l), nil
	}
	leader, _ = leadersAmong(w.source.Ask(ctx, l.Absent...), w.served)
	return leader, nil
}

// hasClique reports whether `size` of some nodes can all reach each other.
func hasClique(nodes []string, cut map[cluster.Link]bool, size int) bool {
	if size <= 0 {
		return true
	}
	for i, first := range nodes {
		isCutOff := func(other string) bool { return cut[cluster.Link{From: first, To: other}] }
		if hasClique(slices.DeleteFunc(slices.Clone(nodes[i+1:]), isCutOff), cut, size-1) {
			return true
		}
	}
	return false
}
