package deployed

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/base/secrets"
)

// This file looks for the same flaws in the services of a Compose file. These run as they are, so nothing else is used.

// FlawsOf returns the flaws in the settings of some services, which `deploy` finds. It returns only `signs` if a script of
// an image decides on the settings, since the files then do not show them.
func FlawsOf(services []clients.Service, kind Kind, deploy func(*Input) (clients.System, error), signs []conffile.Flaw) []conffile.Flaw {
	in := &Input{Request: conffile.Request{Secrets: &secrets.Set{}}, kind: kind}
	for _, service := range services {
		if service.Backend && !kind.runs(service.Image, service.Command) {
			continue
		}
		for _, node := range service.Nodes {
			s, isKnown := in.startOf(service, node)
			if !isKnown {
				return signs
			}
			in.services = append(in.services, s)
		}
	}
	if in.services == nil {
		return signs
	}
	system, err := deploy(in)
	if err != nil { // the servers themselves report what is wrong
		return signs
	}
	flaws := slices.DeleteFunc(system.Config.Deployment.Flaws, func(f conffile.Flaw) bool { return f.Name == volatileFolder })
	for i, f := range flaws {
		// A service can only get further arguments, so no experiment can test these edits.
		if len(f.Omit) > 0 || secrets.StandIns(f.Fix) != nil || strings.HasPrefix(f.Fix, "sentinel ") {
			flaws[i].Fix, flaws[i].Omit = "", nil
			flaws[i].Remedy = "No experiment can make this change in your services." + conffile.NoSteps(system.Config.Deployment.RestorePage)
		}
	}
	return flaws
}

func (in *Input) startOf(service clients.Service, node string) (s Start, isKnown bool) {
	s = Start{At: service.At, Args: service.Command, Env: service.Env, node: len(in.services) + 1, sources: []conffile.File{service.Source}}.clone()
	s.At.Path, s.At.Node, s.sources[0].Node = service.Source.Path, s.node, s.node
	s.Pod, s.Image = &Pod{Name: append(service.Hosts[node], node)[0], node: node, hosts: service.Hosts[node]}, repositoryOf(service.Image)
	for _, name := range slices.Sorted(maps.Keys(service.Files)) {
		s.Files[name] = conffile.File{Path: name, Node: s.node, Name: path.Base(name), Text: service.Files[name]}
	}
	if s.isForImage() {
		return s, in.kind.Images.MatchString(s.Image) && !strings.Contains(service.Image, "bitnami")
	}
	err := follow(&s, in.kind.Programs)
	return s, err == nil && s.Program != ""
}
