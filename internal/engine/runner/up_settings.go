package runner

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// listChanges records the settings in which the nodes that faultline starts differ from the system's
// defaults.
func (r *run) listChanges() {
	if _, running := r.Cluster.(clients.Existing); running || r.System.Guide.Changed == nil {
		return
	}
	for _, s := range r.System.Guide.Changed(r.Options, len(r.Record.Nodes)) {
		doc := "set by faultline"
		if s.Default != "" {
			doc += "; the default is " + s.Default
		}
		r.Record.About.Settings = append(r.Record.About.Settings, rundir.Setting{Name: s.Name, Value: s.Value, Doc: doc})
	}
}

// askSettings asks the nodes for the settings that faultline has not chosen, and records them.
func (r *run) askSettings(ctx context.Context) error {
	found, err := r.askConfigured(ctx)
	if err != nil || found == nil && !r.Running {
		return err
	}
	read := r.askServerSettings(ctx)
	maps.Copy(read, found)
	r.markAssumed(read)
	r.adopt(read)
	return nil
}

// askConfigured asks the nodes for the settings that the user has left to them. The run checks and
// reports these settings, but its clients do not set them. It returns nil if it cannot read them.
func (r *run) askConfigured(ctx context.Context) (found options.Values, _ error) {
	if r.System.Configured == nil {
		return found, nil
	}
	found, first := options.Values{}, map[string]string{}
	for _, n := range cluster.Serving(r.Cluster) {
		values, err := r.configured(ctx, n)
		if err != nil {
			r.Warn(fmt.Sprintf("cannot read the settings of %s, so the run may check less than they promise: %v", n.Name, err))
			return nil, nil //nolint:nilnil // the run goes on without them
		}
		for _, name := range slices.Sorted(maps.Keys(values)) {
			switch v := values[name]; {
			case r.Options[name] != "":
			case first[name] == "":
				found[name], first[name] = v, n.Name
			case found[name] != v:
				return nil, fmt.Errorf("%s has %s=%s, but %s has %s=%s; choose one value with --opt", first[name], name, found[name], n.Name, name, v)
			}
		}
	}
	if _, err := options.Resolve(r.System.Options, found); err != nil {
		return nil, fmt.Errorf("cannot test a setting of the nodes: %w; choose one with --opt", err)
	}
	return found, nil
}

// configured asks one node for its settings, several times if necessary.
func (r *run) configured(ctx context.Context, n cluster.Node) (options.Values, error) {
	for failed := 0; ; failed++ {
		t := r.target(n)
		t.Timeout = tryLimit(failed)
		try, cancel := r.Runtime.WithTimeout(ctx, t.Timeout)
		values, err := r.System.Configured(try, t)
		cancel()
		if err == nil || failed == readyTries || r.Runtime.Sleep(ctx, readyPause) != nil {
			return values, err
		}
	}
}

// adopt records the settings that the nodes have reported, with their isolation level, promise and risks.
func (r *run) adopt(found options.Values) {
	all := options.Values{}
	maps.Copy(all, r.Options)
	maps.Copy(all, found)
	level := r.Record.Options["level"]
	if t, ok := r.System.Methods().(workloads.Transactor); ok && r.Record.Promise.Level != "" && slices.Contains([]string{"", "promised"}, level) {
		r.Record.Promise.Level = t.Isolation(all)
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		r.recordSetting(name, found[name])
	}
	if r.Running {
		r.adoptPromise(all)
	}
	about := &r.Record.About
	for _, name := range about.Assumed {
		all[name] = "unknown" // no risk names this value
	}
	about.Risks = append(job.Risks(r.System, r.Record.Version, all, level), r.DeclaredRisks...)
}

// recordSetting records the value that the nodes have reported for a setting. "" means that it does not apply.
func (r *run) recordSetting(name, value string) {
	about := &r.Record.About
	i := slices.IndexFunc(about.Settings, func(s rundir.Setting) bool { return s.Name == name })
	isOption := slices.ContainsFunc(r.System.Options, func(o options.Option) bool { return o.Name == name })
	switch {
	case i >= 0 && value == "":
		about.Settings = slices.Delete(about.Settings, i, i+1)
	case i >= 0:
		about.Settings[i].Value = value
	case !isOption:
		about.Settings = append(about.Settings, rundir.Setting{Name: name, Value: value, Doc: "read from the servers"})
	}
	_, isMode := about.Modes[name]
	switch {
	case value == "":
		delete(about.Modes, name)
	case about.Modes != nil && (isMode || !isOption):
		about.Modes[name] = value
	}
}
