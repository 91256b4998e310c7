package command

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/systemfile"
	"github.com/faultline-dev/faultline/internal/exit"
	"github.com/faultline-dev/faultline/options"
)

// trusted contains flags for repeating a recorded run. A recording from someone else could start
// any program, so the user must confirm, for example, the container image.
type trusted struct {
	on, image, version, system, nodes, target, faults string
	opts                                              []string
}

func (o *trusted) add(c *cobra.Command) {
	c.Flags().StringVar(&o.on, "on", "", "the environment of the recorded run; required if the run created nodes in kubernetes")
	c.Flags().StringVar(&o.image, "image", "", "run this container image; required if the recorded run used one that faultline did not build")
	c.Flags().StringVar(&o.version, "version", "", "build and run this version of the system; required if the recorded run used one that 'faultline list systems' does not show")
	c.Flags().StringVar(&o.faults, "faults", "", "use the faults that this file declares; required if the recorded run used such a file")
	c.Flags().StringVar(&o.nodes, "nodes", "", "use the running nodes at these addresses; required if the recorded run used such nodes")
	c.Flags().StringVar(&o.target, "target", "", "use the running pods of this StatefulSet; required if the recorded run used one")
	c.Flags().StringVar(&o.system, "system", "", "run the commands of this system file; required if the recorded run used one")
	c.Flags().StringArrayVar(&o.opts, "opt", nil, "an option of the system file, or for connecting to running nodes, as key=value; repeatable")
}

// open opens a recorded run that is to be repeated.
func (env *Env) open(path string, own trusted) (faultline.Run, error) {
	run, err := faultline.Open(path)
	t := &run.Test
	switch declared := systemfile.Is(t.System); {
	case err != nil:
	case t.Addresses != "" && own.nodes == "":
		err = exit.Usagef("%s would write to the running nodes %s; if you want that, name them with --nodes", path, t.Addresses)
	case t.Target != "" && own.target == "":
		err = exit.Usagef("%s would write to the pods of %q and inject faults there; if you want that, name them with --target", path, t.Target)
	case own.on != "" && own.on != t.On:
		err = exit.Usagef("%s ran with --on %s, and cannot be repeated elsewhere; omit --on", path, t.On)
	case t.On == onKubernetes && t.Target == "" && own.on == "":
		err = exit.Usagef("%s would create pods in your current Kubernetes cluster; if you want that, add --on kubernetes", path)
	case t.FaultFile != "" && own.faults == "":
		err = exit.Usagef("%s would start the commands in %s; if you trust them, name the file with --faults", path, t.FaultFile)
	case t.Image != "" && own.image == "":
		err = exit.Usagef("%s would start the container image %q, which faultline did not build; if you trust it, name it with --image", path, t.Image)
	case own.version == "" && own.image == "" && env.unlisted(t.System, t.Version):
		err = exit.Usagef("%s would download, build and start %s %q, a version that faultline does not list; if you trust it, name it with --version", path, t.System, t.Version)
	case declared && own.system == "":
		err = exit.Usagef("%s would start the commands of the system file %q; if you trust it, name it with --system", path, t.System)
	case !declared && own.system != "":
		err = exit.Usagef("%s used no system file, but the system %s; omit --system", path, t.System)
	}
	if err != nil {
		return run, err
	}
	t.Image, t.System, t.Addresses = cmp.Or(own.image, t.Image), cmp.Or(own.system, t.System), cmp.Or(own.nodes, t.Addresses)
	t.FaultFile, t.Target, t.Version = cmp.Or(own.faults, t.FaultFile), cmp.Or(own.target, t.Target), cmp.Or(own.version, t.Version)
	return run, env.confirm(path, t, own.opts)
}

// unlisted reports whether the system has a list of versions that lacks this one. Such a version can
// name any commit of the system's repository.
func (env *Env) unlisted(system, version string) bool {
	return version != "" && slices.ContainsFunc(env.Systems, func(s clients.System) bool {
		return s.Name == system && len(s.Versions) > 0 && !slices.Contains(s.Versions, version)
	})
}

// confirm checks the recorded options of a run that is repeated. It removes options for connecting
// to nodes, since they can name files with secrets. If a system file defines the system, the user
// must repeat its options, since they become part of commands.
func (env *Env) confirm(path string, t *faultline.Test, opts []string) error {
	given, err := parseOpts(opts)
	if err != nil {
		return err
	}
	var declared, access []options.Option
	if systemfile.Is(t.System) {
		s, err := systemfile.Open(t.System)
		if err != nil {
			return &exit.Error{Code: exit.Usage, Err: err}
		}
		declared = s.Options
	}
	for _, e := range env.Environments {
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
			return exit.Usagef("--opt %s: this option is always taken from the recorded run; omit it here", name)
		}
	}
	var unconfirmed, dropped []string
	for _, o := range declared {
		v, recorded := t.Options[o.Name]
		if _, repeated := given[o.Name]; recorded && !repeated && v != o.Default {
			unconfirmed = append(unconfirmed, "--opt "+shellWord(o.Name+"="+v))
		}
	}
	if unconfirmed != nil {
		return exit.Usagef("%s would pass these options to the commands in %s; if you trust them, repeat them: %s", path, t.System, strings.Join(unconfirmed, " "))
	}
	t.Options = maps.Collect(maps.All(t.Options)) // a copy, never nil
	for _, o := range access {
		if _, recorded := t.Options[o.Name]; recorded && !has(declared, o.Name) {
			delete(t.Options, o.Name)
			if _, replaced := given[o.Name]; !replaced {
				dropped = append(dropped, o.Name)
			}
		}
	}
	if dropped != nil {
		env.complain(fmt.Errorf("recorded options for connecting to nodes are ignored: %s; if you need them, add them with --opt", strings.Join(dropped, ", ")))
	}
	maps.Copy(t.Options, given)
	return nil
}

// shellWord quotes text for a shell and escapes control characters.
func shellWord(text string) string {
	if strings.ContainsFunc(text, unicode.IsControl) {
		text = fmt.Sprintf("%q", text)
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
