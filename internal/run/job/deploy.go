package job

import (
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// deployed returns the subject's system with the files of --config. nodes is the number that the user gave, or 0.
func (s subject) deployed(p spec.Parts, t spec.Test, nodes int) (clients.System, error) {
	switch {
	case t.Config == "":
		return s.system, nil
	case s.system.Config.Deploy == nil:
		return s.system, fmt.Errorf("--config works for %s, but not for %s; name one with --system",
			phrase.List(deployable(p)), s.system.Name)
	case s.on.Build == nil:
		return s.system, fmt.Errorf("--config needs --on docker, not --on %s", s.on.Name)
	}
	files, err := conffile.ReadAll(t.Config)
	if err != nil {
		return s.system, err
	}
	hidden := &secrets.Set{}
	request := conffile.Request{Files: files, Nodes: nodes, Secrets: hidden}
	system, err := s.system.Config.Deploy(request)
	if err != nil {
		return s.system, hidden.Error(err)
	}
	system.File.Secrets = hidden
	for _, o := range s.system.Options {
		if _, given := t.Options[o.Name]; given && !spec.HasOption(system.Options, o.Name) {
			return s.system, fmt.Errorf("--opt %s: with --config, your files decide that; "+
				"change them, or add a line with --opt %s", o.Name, options.Config)
		}
	}
	return system, nil
}

func deployable(p spec.Parts) (names []string) {
	for _, s := range p.Systems {
		if s.Config.Deploy != nil {
			names = append(names, s.Name)
		}
	}
	slices.Sort(names)
	return names
}

// AsksServers reports whether the user has configured the servers, in part or whole. Only their own answers then say
// which settings they have.
func (j Job) AsksServers() bool {
	return j.on.Addressed || j.on.Shared || j.system.File.Path != "" || j.system.Config.Deployment != nil || j.sysOpts[options.Config] != ""
}

// describeFiles adds to a report what has become of the lines of --config.
func (j Job) describeFiles(a *rundir.About) {
	if j.test.Config == "" {
		return
	}
	for _, sentence := range j.system.Config.Deployment.Differences.Sentences() {
		a.Settings = append(a.Settings, rundir.Setting{Name: "--config", Value: j.test.Config, Doc: sentence})
	}
	about := j.system.Config.Deployment
	a.Unhonoured = slices.Concat(about.Alarms(), about.Differences.Where(conffile.Kind.Misleads).Sentences())
}
