package sequence

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/faultline-dev/faultline/rundir"
)

const (
	// loopStart and loopEnd are the lines that stay at both ends of a loop. Its last round leads to what follows.
	loopStart, loopEnd = 2, 8
	// foldedLeast is the fewest lines that are worth a remark in their place.
	foldedLeast = 4
)

// numbers matches the words that differ between two rounds of a loop, such as owners, times and ids.
var numbers = regexp.MustCompile(`[\w.…-]*\d[\w.…-]*`)

// Fold shortens the loops of a transcript. A loop is a long series of lines that all resemble earlier ones.
func Fold(all []rundir.Exchange) (folded []rundir.Exchange) {
	seen := map[rundir.Exchange]bool{}
	start := 0 // of the present series
	for i, e := range all {
		s := shape(e)
		if seen[s] && e.Fault == "" {
			continue
		}
		seen[s] = true
		folded = append(append(folded, shorten(all[start:i])...), e)
		start = i + 1
	}
	return append(folded, shorten(all[start:])...)
}

// shape returns what a line has in common with the same line in another round.
func shape(e rundir.Exchange) rundir.Exchange {
	reply := e.Reply
	if reply != "0" { // it says that the request had no effect
		reply = numbers.ReplaceAllString(reply, "#")
	}
	request := numbers.ReplaceAllString(e.Request, "#")
	return rundir.Exchange{Client: e.Client, Node: e.Node, Request: request, Reply: reply, Outcome: e.Outcome}
}

// shorten replaces the middle of a loop by a remark.
func shorten(loop []rundir.Exchange) []rundir.Exchange {
	hidden := len(loop) - loopStart - loopEnd
	if hidden < foldedLeast {
		return loop
	}
	remark := rundir.Exchange{At: loop[loopStart].At, Fault: fmt.Sprintf("%d more lines like those above", hidden)}
	return slices.Concat(loop[:loopStart], []rundir.Exchange{remark}, loop[len(loop)-loopEnd:])
}
