package runner

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/options"
)

// This file keeps a report from presenting faultline's defaults as the settings of nodes that it has not started.

// settingsTimeout limits the question for a node's settings. A node that does not tell them costs no more than this.
const settingsTimeout = 3 * time.Second

// askServerSettings returns the settings that all running nodes report alike. Hosted servers often refuse to tell
// them, so errors only leave the settings assumed.
func (r *run) askServerSettings(ctx context.Context) options.Values {
	if !r.Running || r.System.ServerSettings == nil {
		return options.Values{}
	}
	ctx, cancel := r.Runtime.WithTimeout(ctx, settingsTimeout)
	defer cancel()
	answers := make([]options.Values, len(r.Cluster.Nodes()))
	clients.AtOnce(r.Runtime, r.Cluster, func(i int, n cluster.Node) {
		t := r.target(n)
		t.Timeout = settingsTimeout
		values, err := r.System.ServerSettings(ctx, t)
		if err == nil {
			answers[i] = values
		}
	})
	agreed := options.Values{}
	for _, name := range slices.Sorted(maps.Keys(answers[0])) {
		value := answers[0][name]
		differs := func(other options.Values) bool {
			own, has := other[name]
			return !has || own != value
		}
		if slices.ContainsFunc(answers, differs) {
			continue
		}
		agreed[name] = value
		given := r.Record.Options[name]
		if given != "" && given != value {
			r.Warn(fmt.Sprintf("the servers do not have %s=%s; the report uses the settings that they report", name, given))
		}
	}
	return agreed
}

// markAssumed records the options that describe running nodes, and that were neither given nor read from them.
func (r *run) markAssumed(read options.Values) {
	var assumed []string
	for _, o := range r.System.Options {
		_, wasRead := read[o.Name]
		if r.Running && o.Describes && !wasRead && r.Record.Options[o.Name] == "" {
			assumed = append(assumed, o.Name)
		}
	}
	r.Record.About.Assumed = assumed
}

// adoptPromise records what the system promises with the settings of the running nodes. If that depends on an
// assumed setting, the promise's note says so.
func (r *run) adoptPromise(settings options.Values) {
	promise := &r.Record.Promise
	documented, err := job.Documented(r.System, r.Workload.Name, settings)
	if err != nil || promise.Documented.Model == "" {
		return
	}
	for _, o := range r.System.Options {
		if slices.Contains(r.Record.About.Assumed, o.Name) && r.decidesPromise(o, settings) {
			documented.Note += fmt.Sprintf(" This assumes %s=%s, which was not read from the servers.",
				o.Name, settings[o.Name])
		}
	}
	promise.Documented = documented
	if r.Record.Options["level"] == "promised" {
		promise.Checked = documented
	}
}

// decidesPromise reports whether the system would promise something else with another value of an option.
func (r *run) decidesPromise(o options.Option, settings options.Values) bool {
	level, _ := r.System.Promise(r.Workload.Name, settings)
	return slices.ContainsFunc(o.Promises, func(value string) bool {
		other := maps.Clone(settings)
		other[o.Name] = value
		otherLevel, _ := r.System.Promise(r.Workload.Name, other)
		return otherLevel != level
	})
}
