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

// This file keeps a report from presenting faultline's defaults as the settings of nodes that it has not configured.

// settingsTimeout limits the question for a node's settings. A node that does not tell them costs no more than this.
const settingsTimeout = 3 * time.Second

// askServerSettings returns the answer of each node that serves clients. Hosted servers often refuse to tell their
// settings, so an error only leaves an answer empty.
func (s *inquiry) askServerSettings(ctx context.Context) []options.Values {
	if !s.asksServers || s.System.ServerSettings == nil {
		return nil
	}
	ctx, cancel := s.Runtime.WithTimeout(ctx, settingsTimeout)
	defer cancel()
	nodes := cluster.Serving(s.Cluster)
	answers := make([]options.Values, len(nodes))
	clients.AtOnce(s.Runtime, s.Cluster, func(_ int, n cluster.Node) {
		i := slices.IndexFunc(nodes, func(serving cluster.Node) bool { return serving.Name == n.Name })
		if i < 0 {
			return
		}
		t := s.Target(n)
		t.Timeout = settingsTimeout
		values, err := s.System.ServerSettings(ctx, t)
		if err == nil {
			answers[i] = values
		}
	})
	if !s.running && slices.ContainsFunc(answers, func(own options.Values) bool { return own == nil }) {
		s.Warn("not all servers tell their settings, so the report may miss the cause of a loss")
	}
	return answers
}

// agreedIn returns the settings that all nodes report alike.
func (s *inquiry) agreedIn(answers []options.Values) options.Values {
	if answers == nil {
		return options.Values{}
	}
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
		given := s.given[name]
		if given != "" && given != value && s.running {
			s.Warn(fmt.Sprintf("the servers do not have %s=%s; the report uses the settings that they report", name, given))
		}
	}
	return agreed
}

// markAssumed records the options that describe running nodes, and that were neither given nor read from them.
func (s *inquiry) markAssumed(read options.Values) {
	var assumed []string
	for _, o := range s.System.Options {
		_, wasRead := read[o.Name]
		if s.running && o.Describes && !wasRead && s.given[o.Name] == "" {
			assumed = append(assumed, o.Name)
		}
	}
	s.report.about.Assumed = assumed
}

// adoptPromise records what the system promises with the settings of the running nodes. If that depends on an
// assumed setting, the promise's note says so.
func (s *inquiry) adoptPromise(settings options.Values) {
	promise := &s.report.promise
	documented, err := job.Documented(s.System, s.report.workload.Name, settings)
	if err != nil || promise.Documented.Model == "" {
		return
	}
	for _, o := range s.System.Options {
		if slices.Contains(s.report.about.Assumed, o.Name) && s.decidesPromise(o, settings) {
			documented.Note += fmt.Sprintf(" This assumes %s=%s, which was not read from the servers.",
				o.Name, settings[o.Name])
		}
	}
	promise.Documented = documented
	if s.given["level"] == "promised" {
		promise.Checked = documented
	}
}

// decidesPromise reports whether the system would promise something else with another value of an option.
func (s *inquiry) decidesPromise(o options.Option, settings options.Values) bool {
	level, _ := s.System.Promise(s.report.workload.Name, settings)
	return slices.ContainsFunc(o.Promises, func(value string) bool {
		other := maps.Clone(settings)
		other[o.Name] = value
		otherLevel, _ := s.System.Promise(s.report.workload.Name, other)
		return otherLevel != level
	})
}
