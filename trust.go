package faultline

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/storeimage"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Trust contains the settings that a user confirms before a recorded run is repeated. The fields
// have the same meaning as in Test.
type Trust struct {
	On, Image, Version, System, Addresses, Target, FaultFile string
	// Binary is the file with a build of the server. Either it or Image replaces the recorded image or binary.
	Binary string
	// Config has the operator's files.
	Config string
	// Client is the command of a client program.
	Client string
	// Options may contain options of a system file, and options for connecting to running nodes.
	Options map[string]string
}

// OpenUntrusted is like Open, for a run that someone else recorded and that will be passed to
// Replay or Shrink. Such a run could start any program or write to any server. So images, system
// files, addresses and similar settings must be confirmed in the Trust argument. OpenUntrusted
// fails if a required confirmation is missing.
func (l Lab) OpenUntrusted(path string, trust Trust) (Run, error) {
	run, err := Open(path)
	t := &run.Test
	on, _ := l.parts().Environment(t.On) // Replay reports an unknown one
	ownBuild := trust.Image != "" || trust.Binary != ""
	switch declared := clients.IsSystemFile(t.System); {
	case err != nil:
	case t.Addresses != "" && trust.Addresses == "":
		err = badinput.Errorf("%s would write to the running nodes %s; if you want that, name them with --nodes", path, t.Addresses)
	case t.Target != "" && trust.Target == "":
		err = badinput.Errorf("%s would write to the pods of %q and inject faults there; if you want that, name them with --target", path, t.Target)
	case trust.On != "" && trust.On != t.On:
		err = badinput.Errorf("%s ran with --on %s, and cannot be repeated elsewhere; omit --on", path, t.On)
	case on.Creates != "" && t.Target == "" && trust.On == "":
		err = badinput.Errorf("%s would create %s; if you want that, add --on %s", path, on.Creates, t.On)
	case t.FaultFile != "" && trust.FaultFile == "":
		err = badinput.Errorf("%s would start the commands in %s; if you trust them, name the file with --faults", path, t.FaultFile)
	case t.Client != "" && trust.Client == "":
		err = badinput.Errorf("%s would start the client %.200q; if you trust it, repeat it with --client", path, t.Client)
	case t.Client == "" && trust.Client != "":
		err = badinput.Errorf("%s did not use --client; omit it", path)
	case t.Config != "" && trust.Config == "":
		err = badinput.Errorf("%s would start servers with the files %q; if you trust them, name them with --config", path, t.Config)
	case t.Config == "" && trust.Config != "":
		err = badinput.Errorf("%s did not use --config; omit it", path)
	case t.Binary != "" && !ownBuild:
		err = badinput.Errorf("%s would start the program %q; if you trust it, name it with --binary", path, t.Binary)
	case t.Image != "" && !ownBuild:
		err = badinput.Errorf("%s would start the container image %q, which faultline did not build; if you trust it, name it with --image", path, t.Image)
	case trust.Version == "" && !ownBuild && l.unlisted(t.System, t.Version):
		err = badinput.Errorf("%s would download, build and start %s %q, a version that faultline does not list; if you trust it, name it with --version", path, t.System, t.Version)
	case declared && trust.System == "":
		err = badinput.Errorf("%s would start the commands of the system file %q; if you trust it, name it with --system", path, t.System)
	case !declared && trust.System != "":
		err = badinput.Errorf("%s tested the built-in system %s, not a system file; omit --system", path, t.System)
	}
	if err != nil {
		return run, err
	}
	t.Image, t.Binary = trust.Image, trust.Binary
	t.System, t.Addresses = cmp.Or(trust.System, t.System), cmp.Or(trust.Addresses, t.Addresses)
	t.FaultFile, t.Target, t.Version = cmp.Or(trust.FaultFile, t.FaultFile), cmp.Or(trust.Target, t.Target), cmp.Or(trust.Version, t.Version)
	t.Client, t.Config = trust.Client, trust.Config
	given := maps.Clone(trust.Options)
	delete(given, job.UpgradeOption)
	if err := l.confirm(path, t, given); err != nil {
		return run, err
	}
	return run, l.confirmUpgrades(path, t.System, trust.Options[job.UpgradeOption])
}

// confirmUpgrades returns an error unless the user has named the unlisted versions to which the
// schedule of a run moves nodes.
func (l Lab) confirmUpgrades(path, name, confirmed string) error {
	var plan nemesis.Plan
	if f, err := rundir.Open(path); err == nil {
		if b, err := f.Plan(); err == nil && json.Unmarshal(b, &plan) != nil {
			plan = nemesis.Plan{} // Replay reports it
		}
	}
	system, _ := l.parts().System(name)
	if clients.IsSystemFile(name) {
		system, _ = l.parts().OpenSystem(name) // confirm has reported errors
	}
	switch versions := job.UnlistedUpgrades(system, plan); versions {
	case confirmed:
		return nil
	case "":
		return badinput.Errorf("--opt %s: this option is always taken from the recorded run; omit it here", job.UpgradeOption)
	default:
		return badinput.Errorf("%s would download and start %s %.200q, which faultline does not list; if you trust it, add --opt %s",
			path, name, versions, shell.Quote(job.UpgradeOption+"="+versions))
	}
}

// unlisted reports whether version is missing from the system's list of known versions. Such a
// version could refer to any commit in the system's repository.
func (l Lab) unlisted(system, version string) bool {
	return version != "" && slices.ContainsFunc(l.Systems, func(s clients.System) bool {
		if s.Name == system && s.Startup.Composed {
			return slices.ContainsFunc(s.Startup.Images, func(image clients.Image) bool {
				own := storeimage.Of(image.Name, version)
				return own != "" && !slices.Contains(image.Versions, own)
			})
		}
		return s.Name == system && len(s.Versions.Known) > 0 && !slices.Contains(s.Versions.Known, version)
	})
}

// confirm sanitizes the options of an untrusted run. It drops connection options, because they can
// point to files with secrets. The user must pass the options of a system file again, because they
// are substituted into commands, and also the lines of a server's configuration, which can name commands.
// An option with listed values or a range is safe, since it accepts only these values, or numbers.
func (l Lab) confirm(path string, t *Test, given map[string]string) error {
	var access []options.Option
	declared, into := []options.Option{{Name: options.Config}}, "the servers"
	if clients.IsSystemFile(t.System) {
		s, err := l.parts().OpenSystem(t.System)
		if err != nil {
			return badinput.Mark(err)
		}
		declared, into = s.Options, "the commands in "+t.System
	}
	if declared = slices.Concat(declared, spec.ClientSources()); t.Client != "" {
		into += " and the client"
	}
	for _, e := range l.Environments {
		access = append(access, e.Options...)
		if e.Targets != nil {
			access = append(access, e.Targets.Options...)
		}
	}
	has := func(all []options.Option, name string) bool {
		return slices.ContainsFunc(all, func(o options.Option) bool { return o.Name == name })
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if !has(declared, name) && !has(access, name) {
			return badinput.Errorf("--opt %s: this option is always taken from the recorded run; omit it here", name)
		}
	}
	var unconfirmed, dropped []string
	for _, o := range declared {
		v, recorded := t.Options[o.Name]
		if _, repeated := given[o.Name]; recorded && !repeated && v != o.Default && len(o.Vary) == 0 {
			unconfirmed = append(unconfirmed, "--opt "+shell.Quote(o.Name+"="+v))
		}
	}
	if unconfirmed != nil {
		return badinput.Errorf("%s would pass these options to %s; if you trust them, repeat them: %s", path, into, strings.Join(unconfirmed, " "))
	}
	*t = t.Clone()
	for _, o := range access {
		if _, recorded := t.Options[o.Name]; recorded && !has(declared, o.Name) {
			delete(t.Options, o.Name)
			if _, replaced := given[o.Name]; !replaced {
				dropped = append(dropped, o.Name)
			}
		}
	}
	if dropped != nil && l.Warn != nil {
		l.Warn(fmt.Sprintf("recorded options for connecting to nodes are ignored: %s; if you need them, add them with --opt", strings.Join(dropped, ", ")))
	}
	maps.Copy(t.Options, given)
	return nil
}
