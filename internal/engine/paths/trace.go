package paths

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// traceLength is how many of a node's paths a trace can span.
const traceLength = 200

// Trace returns the first time, from `since` on, at which the latest paths of some node match a regular
// expression. The expression sees their names in the order of the log, separated by spaces, as in "snap diff".
// The result is nil if they never match.
func (l Lines) Trace(expression string, since time.Duration) *time.Duration {
	pattern, err := compile("(^| )(" + expression + ")$")
	if err != nil {
		return nil
	}
	past := map[string][]string{}
	for _, s := range ofMatchingNodes(l.inOrder(), expression) {
		names := append(past[s.Node], s.path) //nolint:gocritic // the next line stores it
		past[s.Node] = names[max(0, len(names)-traceLength):]
		if s.At >= since && pattern.MatchString(strings.Join(names, " ")) {
			return &s.At
		}
	}
	return nil
}

// ofMatchingNodes leaves out the nodes whose whole log has no match. That takes one pass, whereas Trace reads
// each step traceLength times.
func ofMatchingNodes(steps []step, expression string) []step {
	anywhere, err := compile("(^| )(" + expression + ")( |$)")
	if err != nil {
		return nil
	}
	names := map[string][]string{}
	for _, s := range steps {
		names[s.Node] = append(names[s.Node], s.path)
	}
	matches := map[string]bool{}
	for node, all := range names {
		matches[node] = anywhere.MatchString(strings.Join(all, " "))
	}
	return slices.DeleteFunc(steps, func(s step) bool { return !matches[s.Node] })
}

type step struct {
	Line
	path string
}

// inOrder returns the last lines of all paths, by their time.
func (l Lines) inOrder() (all []step) {
	for path, lines := range l {
		for _, line := range lines {
			all = append(all, step{line, path})
		}
	}
	slices.SortFunc(all, func(a, b step) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.path, b.path)) })
	return all[max(0, len(all)-maxTimes):]
}
