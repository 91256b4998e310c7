package reports

import (
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/citation"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// causeSources returns the issue of the known bug, or the pages that document the behavior, behind the worst anomaly.
func causeSources(r rundir.Results) (all []render.Source) {
	seen := map[string]bool{"": true}
	for _, e := range explanations(r) {
		s := render.Source{Name: documentation(r), Address: e.Link()}
		switch {
		case e.Reported():
			s.Name = checker.Short(e.Reference)
		case e.Bug:
			s.Name = "faultline's description of this bug"
		}
		if !seen[s.Address] && !citation.IsUnpublished(s.Address) {
			all, seen[s.Address] = append(all, s), true
		}
	}
	return all
}

// promiseSources returns the page on which the system makes its promise, if the run has recorded one.
func promiseSources(r rundir.Results) []render.Source {
	promise, _ := verdict.PromiseOf(&r)
	address := citation.Safe(promise.URL)
	if address == "" || citation.IsUnpublished(address) {
		return nil
	}
	return []render.Source{{Name: documentation(r), Address: address}}
}

func documentation(r rundir.Results) string {
	return "the documentation of " + phrase.System(checker.Short(r.System))
}
