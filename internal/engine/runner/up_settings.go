package runner

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/speed"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// An inquiry finds out how the nodes are set up, and which commands they have, for one workload.
type inquiry struct {
	Site

	given     map[string]string // the options that the user has given
	nodeCount int
	// Test explains these fields.
	running, checksSafeguards bool
	declaredRisks             []rundir.Risk
	remake                    func() (*workloads.Instance, error)
	// asksServers is set if the run's options may not be the settings of its nodes.
	asksServers bool
	hasPrograms bool

	report serverReport
}

// A serverReport has all that can depend on the answers of the nodes.
type serverReport struct {
	version  string
	origin   string // of the image, if the same version can come from several sources
	about    rundir.About
	promise  checker.Promise
	coverage coverage.Options
	workload *workloads.Instance
	// hidesLog is set if some server writes its log where the run cannot read it.
	hidesLog bool
}

// plannedReport returns the report for nodes that are as the test expects them. It shares no memory that an inquiry changes.
func plannedReport(t *Test) serverReport {
	r := t.Record
	about := r.About
	about.Settings, about.Modes, about.Client = slices.Clone(about.Settings), maps.Clone(about.Modes), slices.Clone(about.Client)
	return serverReport{version: r.Version, about: about, promise: r.Promise, coverage: r.Coverage, workload: t.Workload}
}

// newInquiry returns an inquiry whose report has what is known without asking, since the nodes may never respond.
func newInquiry(t *Test, measured speed.Profile) *inquiry {
	s := &inquiry{
		Site: newSite(t, measured), given: t.Record.Options, nodeCount: len(t.Record.Nodes),
		running: t.Running, checksSafeguards: t.ChecksSafeguards, declaredRisks: t.DeclaredRisks, remake: t.Remake,
		asksServers: t.Running || t.AsksServers && t.System.ServerSettings != nil, hasPrograms: t.Driver != nil,
		report: plannedReport(t),
	}
	s.listChanges()
	s.markAssumed(nil)
	return s
}

// known returns the report so far.
func (s *inquiry) known() serverReport { return s.report }

// ask asks the nodes, of which the given one performs operations. Of several workloads, only the first asks for
// the version. The others pass its report, and the first passes nil.
func (s *inquiry) ask(ctx context.Context, serving cluster.Node, first *serverReport) error {
	if first != nil {
		s.report.version, s.report.origin = first.version, first.origin
	}
	if err := s.probe(ctx, serving); err != nil {
		return err
	}
	if first == nil {
		s.askVersion(ctx)
		s.askOrigin(ctx)
	}
	return s.askSettings(ctx)
}

// listChanges records the settings in which the nodes that faultline starts differ from the system's
// defaults.
func (s *inquiry) listChanges() {
	if _, running := s.Cluster.(clients.Existing); running || s.System.Guide.Changed == nil {
		return
	}
	for _, changed := range s.System.Guide.Changed(s.Options, s.nodeCount) {
		doc := "set by faultline"
		if changed.Default != "" {
			doc += "; the default is " + changed.Default
		}
		s.report.about.Settings = append(s.report.about.Settings, rundir.Setting{Name: changed.Name, Value: changed.Value, Doc: doc})
	}
}

// askSettings asks the nodes for the settings that faultline has not chosen, and records them.
func (s *inquiry) askSettings(ctx context.Context) error {
	found, err := s.askConfigured(ctx)
	if err != nil || found == nil && !s.asksServers {
		return err
	}
	answers := s.askServerSettings(ctx)
	read := s.agreedIn(answers)
	maps.Copy(read, found)
	s.markAssumed(read)
	s.adopt(read, answers)
	return nil
}

// askConfigured asks the nodes for the settings that the user has left to them. The run checks and
// reports these settings, but its clients do not set them. It returns nil if it cannot read them.
func (s *inquiry) askConfigured(ctx context.Context) (found options.Values, _ error) {
	if s.System.Configured == nil {
		return found, nil
	}
	found, first := options.Values{}, map[string]string{}
	for _, n := range cluster.Serving(s.Cluster) {
		values, err := s.configured(ctx, n)
		if err != nil {
			s.Warn(fmt.Sprintf("cannot read the settings of %s, so the run may check less than they promise: %v", n.Name, err))
			return nil, nil //nolint:nilnil // the run goes on without them
		}
		for _, name := range slices.Sorted(maps.Keys(values)) {
			switch v := values[name]; {
			case s.Options[name] != "":
			case first[name] == "":
				found[name], first[name] = v, n.Name
			case found[name] != v:
				return nil, fmt.Errorf("%s has %s=%s, but %s has %s=%s; choose one value with --opt", first[name], name, found[name], n.Name, name, v)
			}
		}
	}
	if _, err := options.Resolve(s.System.Options, found); err != nil {
		return nil, fmt.Errorf("cannot test a setting of the nodes: %w; choose one with --opt", err)
	}
	return found, nil
}

// configured asks one node for its settings, several times if necessary.
func (s *inquiry) configured(ctx context.Context, n cluster.Node) (options.Values, error) {
	for failed := 0; ; failed++ {
		t := s.Target(n)
		t.Timeout = tryLimit(failed)
		try, cancel := s.Runtime.WithTimeout(ctx, t.Timeout)
		values, err := s.System.Configured(try, t)
		cancel()
		if err == nil || failed == readyTries || s.Runtime.Sleep(ctx, readyPause) != nil {
			return values, err
		}
	}
}

// adopt records the settings that all nodes have reported alike, with their isolation level, promise and safeguards.
// A risk counts if the answer of any node has it.
func (s *inquiry) adopt(found options.Values, answers []options.Values) {
	all := merged(s.Options, found)
	checksPromisedLevel := s.report.promise.Level != "" && slices.Contains([]string{"", "promised"}, s.given["level"])
	if t, ok := s.System.Methods().(workloads.Transactor); ok && checksPromisedLevel {
		s.report.promise.Level = t.Isolation(all)
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		s.recordSetting(name, found[name])
	}
	if s.asksServers {
		s.adoptPromise(all)
	}
	about := &s.report.about
	if s.checksSafeguards {
		about.Safeguards = s.System.Guide.Safeguards(all)
	}
	for _, guard := range about.Safeguards {
		about.Needed = min(max(about.Needed, guard.Peers+1), s.nodeCount)
	}
	if slices.ContainsFunc(answers, func(own options.Values) bool { return own[clients.LogSetting] == clients.LogHidden }) {
		s.report.hidesLog = true
	}
	for _, name := range about.Assumed {
		all[name] = "unknown" // no risk names this value
	}
	about.Risks = append(s.risksOf(all, answers), s.declaredRisks...)
}

// risksOf returns the risks of the common settings, and then those that only some nodes have.
func (s *inquiry) risksOf(common options.Values, answers []options.Values) []rundir.Risk {
	level := s.given["level"]
	all := job.Risks(s.System, s.report.version, common, level)
	for _, own := range answers {
		for _, r := range job.Risks(s.System, s.report.version, merged(common, own), level) {
			if !slices.ContainsFunc(all, func(other rundir.Risk) bool { return reflect.DeepEqual(other, r) }) {
				all = append(all, r)
			}
		}
	}
	return all
}

// merged returns the values of both, of which the second win.
func merged(first, second options.Values) options.Values {
	all := options.Values{}
	maps.Copy(all, first)
	maps.Copy(all, second)
	return all
}

// recordSetting records the value that the nodes have reported for a setting. "" means that it does not apply.
func (s *inquiry) recordSetting(name, value string) {
	about := &s.report.about
	i := slices.IndexFunc(about.Settings, func(known rundir.Setting) bool { return known.Name == name })
	isOption := slices.ContainsFunc(s.System.Options, func(o options.Option) bool { return o.Name == name })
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

// probe checks that the server has the commands of the workload. If it lacks only optional ones, the
// run goes on with a workload that does not use them.
func (s *inquiry) probe(ctx context.Context, serving cluster.Node) error {
	if s.System.Probe == nil || s.hasPrograms {
		return nil
	}
	note, err := s.System.Probe(ctx, s.Target(serving), s.report.workload.Name)
	if err != nil {
		return badinput.Mark(err)
	}
	if note == "" || s.remake == nil {
		return nil
	}
	s.Warn(note)
	s.report.about.Client = append(s.report.about.Client, note+".")
	reduced, err := s.remake()
	if err != nil {
		return err
	}
	s.report.workload, s.report.coverage.Kinds = reduced, reduced.Sometimes
	return nil
}
