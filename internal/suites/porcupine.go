package suites

import (
	"github.com/faultline-dev/faultline/reports/rundir"
)

// porcupineNotes returns a sentence with Porcupine's result on all runs of a case, or nil if it has none.
func (c CaseSummary) porcupineNotes() []string {
	sum, asked := c.secondOpinion()
	if !asked {
		return nil
	}
	return []string{sum.String()}
}

func (c CaseSummary) secondOpinion() (sum rundir.SecondOpinion, asked bool) {
	for _, o := range c.Runs {
		if o.Results.Porcupine != nil && o.Results.Error == "" {
			sum = sum.Plus(*o.Results.Porcupine)
			asked = true
		}
	}
	return sum, asked
}
