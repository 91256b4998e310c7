package nemesis

import (
	"errors"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// Erasable returns the node whose data fault id may erase now. The system survives the loss of `promised` nodes.
// Faultline cannot always see when an erased node has caught up, so that limit holds for the whole schedule. With
// anyNode, a node that was erased earlier replaces the chosen one if the limit is reached.
func (e *Env) Erasable(id string, chosen []string, promised int, anyNode bool) (string, error) {
	e.held.choosing.Lock()
	defer e.held.choosing.Unlock()
	nodes, erased := e.Nodes(), e.held.erased
	isTroubled := func(node string) bool { return e.Away(node) || e.held.held(e.held.broken, node) }
	switch {
	case len(chosen) != 1:
		return "", errors.New("only one node can be erased at a time")
	case len(e.healthy(nodes, nil, nil)) < len(nodes), len(e.CutByOthers(id)) > 0, slices.ContainsFunc(nodes, isTroubled):
		return "", errors.New("another fault is active, so the node may have the only copy of some data")
	}
	node := chosen[0]
	switch most := min(promised, max(1, Minority(len(nodes)))); {
	case slices.Contains(erased, node):
	case len(erased) < most:
		e.held.erased = append(erased, node)
	case anyNode && len(erased) > 0:
		node = erased[0]
	default:
		return "", fmt.Errorf("the system promises to survive the loss of only %s, and this run has erased %s",
			phrase.Plural(most, "node"), phrase.List(erased))
	}
	e.claim(id, []string{node})
	return node, nil
}
