package compose

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/faultline-dev/faultline/clients/conffile"
)

// The Compose file of an application has the application beside its stores. Faultline's clients take the place of the
// application, so a fault that hits it, or a store that only it uses, tests nothing.

// replicaName matches services that belong to a store, although the store does not name them.
var replicaName = regexp.MustCompile(`(?i)replica|slave|standby|secondary|follower|sentinel`)

// unused returns the applications that use the clients' services, and the services that only these applications use.
// Each has the reason as its value. A service about which the file leaves a doubt is not among them.
func (src *source) unused(clientServices []string) map[string]string {
	var applications, others []string
	store := src.reachedFrom(clientServices)
	for _, name := range src.ServiceNames() {
		if !store[name] && src.isApplication(src.Services[name], clientServices) {
			applications = append(applications, name)
		}
	}
	used := src.reachedFrom(applications)
	for _, name := range src.ServiceNames() {
		s := src.Services[name]
		prepares := src.awaited(name) && src.usesAny(s, clientServices) && !slices.Contains(applications, name)
		if !used[name] || store[name] || prepares || src.belongsTo(s, clientServices) {
			others = append(others, name)
		}
	}
	kept := src.reachedFrom(others)
	reasons := map[string]string{}
	for name := range used {
		switch {
		case kept[name]:
		case slices.Contains(applications, name):
			reasons[name] = "it looks like an application, whose place faultline's clients take"
		default:
			reasons[name] = "only the application uses it"
		}
	}
	return reasons
}

// noteUnused warns of the services that a run starts in vain.
func (src *source) noteUnused(clientServices []string) {
	for _, name := range slices.Sorted(maps.Keys(src.unused(clientServices))) {
		src.notes.add(conffile.Assumed, "no client seems to use the service, so faults that hit it test nothing; "+
			"list it under compose.omit", name)
	}
}

// isApplication reports whether a service uses the clients' services, and has the user's own code or their URL.
func (src *source) isApplication(s types.ServiceConfig, clientServices []string) bool {
	if !src.usesAny(s, clientServices) || src.belongsTo(s, clientServices) {
		return false
	}
	hasURL := func(name string) bool {
		url := regexp.MustCompile(`://([^/\s]*@)?` + regexp.QuoteMeta(name) + `([:/\s]|$)`)
		return url.MatchString(settingsOf(s))
	}
	return s.Build != nil || slices.ContainsFunc(clientServices, hasURL)
}

// belongsTo reports whether a service seems to be a part of the same store as the clients' services.
func (src *source) belongsTo(s types.ServiceConfig, clientServices []string) bool {
	return replicaName.MatchString(s.Name) || slices.ContainsFunc(clientServices, func(name string) bool {
		server := src.Services[name]
		sameImage := s.Image != "" && s.Image == server.Image
		sameBuild := s.Build != nil && server.Build != nil && s.Build.Context == server.Build.Context
		sameKind := func(p protocol) bool { return p.suggestedBy(s) && p.suggestedBy(server) }
		return sameImage || sameBuild || stem(s.Name) == stem(name) || slices.ContainsFunc(protocols(), sameKind)
	})
}

// suggestedBy reports whether the name, the image or a port of a service is typical of the protocol's servers.
func (p protocol) suggestedBy(s types.ServiceConfig) bool {
	usual := func(port int) bool { return slices.Contains(p.ports, port) }
	return regexp.MustCompile(p.images).MatchString(s.Name+" "+s.Image) || slices.ContainsFunc(portsOf(s), usual)
}

// reachedFrom returns the given services, and all that they use directly or through others.
func (src *source) reachedFrom(names []string) map[string]bool {
	reached := map[string]bool{}
	for waiting := slices.Clone(names); len(waiting) > 0; waiting = waiting[1:] {
		s, started := src.Services[waiting[0]]
		if started && !reached[s.Name] {
			reached[s.Name] = true
			waiting = append(waiting, src.usedBy(s)...)
		}
	}
	return reached
}

func (src *source) usesAny(s types.ServiceConfig, names []string) bool {
	return slices.ContainsFunc(src.usedBy(s), func(name string) bool { return slices.Contains(names, name) })
}

// hostName matches the words of a text that could be host names.
var hostName = regexp.MustCompile(`[\w.-]+`)

// usedBy returns the services on which s depends, or whose host names are in its command or variables.
func (src *source) usedBy(s types.ServiceConfig) (names []string) {
	words := hostName.FindAllString(settingsOf(s), -1)
	mentioned := func(host string) bool { return slices.Contains(words, host) }
	for name, other := range src.Services {
		_, depends := s.DependsOn[name]
		if depends || slices.ContainsFunc(aliasesOf(other), mentioned) {
			names = append(names, name)
		}
	}
	return names
}

// settingsOf returns the command and the values of the variables of a service, one on each line.
func settingsOf(s types.ServiceConfig) string {
	values := slices.Collect(maps.Values(s.Environment.ToMapping()))
	return strings.Join(slices.Concat(s.Entrypoint, s.Command, values), "\n")
}
