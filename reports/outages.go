package reports

import (
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/outages"
	"github.com/faultline-dev/faultline/reports/internal/reach"
	"github.com/faultline-dev/faultline/reports/internal/story"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// outageWords returns the sentences on a long outage, or "".
func outageWords(r rundir.Results) string {
	text := r.Outages.Sentences(r.Failover)
	switch {
	case text == "":
	case r.Overloaded() && r.Totals[outages.Name].Count == 0:
		text += " The overloaded machine may be the cause."
	case r.Verdict == checker.Valid && r.Outages.Limit == 0 && r.Outages.Notable():
		text += " To fail such a run, set --max-outage."
	}
	return text
}

// reachFigure returns the drawing of a long outage or of partial partitions, or nil.
func reachFigure(s Source) *reach.Figure {
	if s.Test == nil || s.History == nil {
		return nil
	}
	run := outages.Run{History: s.History, Nodes: s.Test.Nodes, Declared: s.Test.Coverage.Declared}
	return reach.Draw(run, s.Results.Outages, func() func(time.Duration) []string {
		return story.Leaders(storyInput(s, s.Results.Names()))
	})
}
