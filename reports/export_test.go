package reports

import "github.com/faultline-dev/faultline/reports/internal/story"

// Tell returns the story of a run's first anomaly.
func Tell(s Source) *story.Story {
	return tell(s, newWitness(actorsOf(s.Results), s.History, s.Results.Anomalies[0], 1))
}
