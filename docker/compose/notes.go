package compose

import (
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients/conffile"
)

// notes has what a run ignores or changes, by its text.
type notes map[string]note

type note struct {
	kind     conffile.Kind
	services []string
}

// add adds a note about a service, or with "" about the whole file.
func (n *notes) add(kind conffile.Kind, text, service string) {
	if *n == nil {
		*n = notes{}
	}
	services := (*n)[text].services
	if service != "" && !slices.Contains(services, service) {
		services = append(services, service)
	}
	(*n)[text] = note{kind, services}
}

// report returns a line for each note, and adds it to the project's differences.
func (n *notes) report(p *Project, file string) (lines []string) {
	for _, text := range slices.Sorted(maps.Keys(*n)) {
		own := (*n)[text]
		if own.services != nil {
			text = strings.Join(own.services, ", ") + ": " + text
		}
		lines = append(lines, file+": "+text)
		p.Differences.Add(conffile.Difference{Kind: own.kind, Text: file + ": " + text + "."})
	}
	return lines
}
