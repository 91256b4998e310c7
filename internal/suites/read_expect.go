package suites

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/txn"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/options"
)

// parseExpect reads an expectation: a verdict, or a mapping with a verdict, anomalies and
// consistency models.
func (p *reader) parseExpect(n *yaml.Node) (*Expect, error) {
	e := &Expect{Verdict: checker.Valid}
	if n.Kind == yaml.ScalarNode {
		return e, p.verdict(e, n)
	}
	given := false
	names := append([]string{"verdict", "anomalies", "ladder", "known-bugs", "max-outage"}, models()...)
	err := p.Fields(n, "an expectation", names, func(key string, v *yaml.Node) error {
		switch key {
		case "verdict":
			given = true
			return p.verdict(e, v)
		case "ladder":
			return p.Fields(v, "consistency models", models(), func(model string, v *yaml.Node) error { return p.parseModel(e, model, v) })
		case "anomalies":
			return p.anomalies(e, v)
		case "known-bugs":
			return p.knownBugs(e, v)
		case "max-outage":
			return p.maxOutage(e, v)
		}
		return p.parseModel(e, key, v)
	})
	if err == nil && !given && len(e.Anomalies) > 0 {
		e.Verdict = checker.Invalid
	}
	if err == nil && len(e.Anomalies) > 0 && !e.Any && e.Verdict != checker.Invalid {
		err = p.Errorf(n, "anomalies can be expected only with the verdict invalid, not %s", e.verdictName())
	}
	return e, err
}

// anomalies reads the expected anomalies. An unknown name is no error, because a program's own checkers may report it.
func (p *reader) anomalies(e *Expect, n *yaml.Node) error {
	s, err := p.value(n)
	if err != nil {
		return err
	}
	for a := range strings.SplitSeq(s, ",") {
		names := strings.FieldsFunc(a, func(r rune) bool { return r == '|' || unicode.IsSpace(r) })
		if names = slices.DeleteFunc(names, func(name string) bool { return name == "or" }); len(names) > 0 {
			e.Anomalies = append(e.Anomalies, names)
		}
		for _, name := range names {
			if anomaly.Known(name) || len(p.unknown[e]) >= maxWarnings {
				continue
			}
			advice := "so no run will show it"
			if near := cmp.Or(options.Nearest(strings.Join(names, "-"), anomaly.Names()), options.Nearest(name, anomaly.Names())); near != "" {
				advice += "; did you mean " + near + "?"
			}
			p.unknown[e] = append(p.unknown[e], unknownAnomaly{n, name, advice})
		}
	}
	if len(e.Anomalies) == 0 {
		p.warn(n, "the list of anomalies is empty, so only the verdict is compared; name an anomaly, or omit the field")
	}
	return nil
}

// An unknownAnomaly is an expected anomaly that no built-in checker reports.
type unknownAnomaly struct {
	at           *yaml.Node
	name, advice string
}

// warnOfUnknown warns of the unknown anomalies that a case expects, unless a program can name its own.
func (p *reader) warnOfUnknown(e *Expect, flags map[string]string) {
	hasProgram := flags["client"] != "" || clients.IsSystemFile(flags["system"])
	if workload := flags["workload"]; traits.OfWorkload(workload).ProgramJudges || workload == "" && hasProgram {
		return
	}
	for _, a := range p.unknown[e] {
		p.warn(a.at, "faultline reports no anomaly named %q, %s", a.name, a.advice)
	}
}

// models returns the names of the consistency models and isolation levels.
func models() []string { return slices.Concat(consistency.Names(), txn.Levels()) }

// parseModel reads the expected verdict on a consistency model or isolation level, for example
// "serializable: invalid".
func (p *reader) parseModel(e *Expect, name string, n *yaml.Node) error {
	one := &Expect{}
	err := p.verdict(one, n)
	if err == nil && one.Documented {
		err = p.Errorf(n, "expected valid, invalid or unknown for %s, not \"documented\"; only the field verdict takes that", name)
	}
	if err == nil && one.Any {
		err = p.Errorf(n, "expected valid, invalid or unknown for %s, not \"any\"; omit this field to accept every verdict", name)
	}
	if _, twice := e.Ladder[name]; err == nil && twice {
		err = p.Errorf(n, "%s is given twice", name)
	}
	if e.Ladder == nil {
		e.Ladder = map[string]checker.Verdict{}
	}
	e.Ladder[name] = one.Verdict
	return err
}

func (p *reader) verdict(e *Expect, n *yaml.Node) error {
	s, err := p.text(n)
	if err != nil {
		return err
	}
	e.Any, e.Documented = strings.EqualFold(s, "any"), strings.EqualFold(s, string(Documented))
	if e.Any || e.Documented {
		return nil
	}
	if err := e.Verdict.UnmarshalText([]byte(strings.ToLower(s))); err != nil {
		return p.Errorf(n, "verdict %q is not one of valid, invalid, unknown, documented, any", s)
	}
	return nil
}

func (p *reader) knownBugs(e *Expect, n *yaml.Node) (err error) {
	e.KnownBugs, err = p.text(n)
	if err == nil && e.KnownBugs != UnfixedBugs && e.KnownBugs != AllBugs {
		return p.Errorf(n, "known-bugs is %q; expected %s or %s", e.KnownBugs, UnfixedBugs, AllBugs)
	}
	return err
}

// maxOutage reads the limit on outages, as the flag of the same name does.
func (p *reader) maxOutage(e *Expect, n *yaml.Node) error {
	text, err := p.text(n)
	if err != nil {
		return err
	}
	var t spec.Test
	fields := t.Fields()
	flag := fields[slices.IndexFunc(fields, func(f spec.Field) bool { return f.Name == "max-outage" })]
	if err := flag.Set(text); err != nil {
		return p.Errorf(n, "max-outage %s: %v", text, err)
	}
	e.MaxOutage = t.MaxOutage
	return nil
}
