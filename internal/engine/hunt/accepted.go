package hunt

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/strictyaml"
	"github.com/faultline-dev/faultline/internal/engine/guarantees"
	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/rundir"
)

// knownFile has an entry for each finding of a hunt, in the format of Options.Known.
const knownFile = "known.yaml"

// The limits of a file of accepted findings.
const (
	knownBytesMax = 1 << 20
	knownItemsMax = 1000
)

// Accepted is an entry in the file Options.Known.
type Accepted struct {
	Signature

	// Anomalies, if any, are the only ones of the symptom that are accepted.
	Anomalies []string `json:"anomalies,omitempty"`
	// Guarantee names the guarantee that a client program may break.
	Guarantee string `json:"guarantee,omitempty"`
	Note      string `json:"note,omitempty"`
}

// suffice returns the kinds of faults that f may need, and still be accepted.
func (a Accepted) suffice(f Finding) []string {
	mildOnes := lacking(harsh(f.Present), f.Present)
	return slices.Concat(withImplied(a.Faults...), mildOnes)
}

func (a Accepted) accepts(f Finding) bool {
	switch {
	case a.Symptom != f.Signature.Symptom, a.Guarantee != f.Guarantee:
		return false
	case a.Trigger != "" || f.Signature.Trigger != "": // it has one cause, whatever the faults were
		return a.Trigger == f.Signature.Trigger || refines(a.Trigger, f.Signature.Trigger)
	case len(a.Anomalies) > 0 && !slices.Contains(a.Anomalies, f.Anomaly):
		return false
	case a.Message == "" && f.Signature.Message != "": // or else one entry would accept every crash
		return false
	}
	return strings.Contains(f.Signature.Message, a.Message) && f.couldFollow(a.Faults, a.suffice(f))
}

// accepting returns the entry that accepts f with the most of its faults, or nil.
func (k *knowledge) accepting(f Finding) (best *Accepted) {
	for i, a := range k.accepted {
		if a.accepts(f) && (best == nil || len(a.suffice(f)) > len(best.suffice(f))) {
			best = &k.accepted[i]
		}
	}
	return best
}

// unseen returns the entries that accept no finding.
func (k *knowledge) unseen() (all []Accepted) {
	for _, a := range k.accepted {
		if !slices.ContainsFunc(k.findings, func(f *Finding) bool { return a.accepts(*f) }) {
			all = append(all, a)
		}
	}
	return all
}

// programVerdict returns the verdict on a client program, apart from its accepted mistakes.
func (s Summary) programVerdict() checker.Verdict {
	broken := func(g guarantees.Guarantee) bool {
		accepted := func(f Finding) bool { return f.Guarantee == g.Name && f.Status == statusAccepted }
		return g.Promised && !slices.ContainsFunc(s.Findings, accepted)
	}
	if s.Program.Verdict == checker.Invalid && !slices.ContainsFunc(s.Program.Guarantees, broken) {
		return checker.Valid
	}
	return s.Program.Verdict
}

// readAccepted reads a file of accepted findings. faults are those that it may name.
func readAccepted(path string, faults []nemesis.Fault) (all []Accepted, _ error) {
	in, err := rundir.OpenFile(path)
	if err != nil {
		return nil, fmt.Errorf("--known: %w; each hunt writes a %s to start from", err, knownFile)
	}
	defer in.Close()
	text, err := io.ReadAll(io.LimitReader(in, knownBytesMax+1))
	if err != nil {
		return nil, fmt.Errorf("--known: %w", err)
	}
	if len(text) > knownBytesMax {
		return nil, fmt.Errorf("%s is larger than 1 MiB; expected a list of findings", path)
	}
	file := strictyaml.File(path)
	root, err := file.Parse(text, "a list of findings, or [] for none")
	if err != nil {
		return nil, err
	}
	items, err := file.List(root, "findings", knownItemsMax)
	if err != nil {
		return nil, err
	}
	for _, item := range items {
		a, err := parseAccepted(file, item, faults)
		if err != nil {
			return nil, err
		}
		all = append(all, a)
	}
	return all, nil
}

func parseAccepted(file strictyaml.File, item *yaml.Node, faults []nemesis.Fault) (a Accepted, _ error) {
	texts := map[string]*string{"symptom": &a.Symptom, "message": &a.Message, "guarantee": &a.Guarantee, "note": &a.Note}
	texts["trigger"] = &a.Trigger
	fields := []string{"symptom", "faults", "message", "trigger", "anomalies", "guarantee", "note"}
	err := file.Fields(item, "a finding", fields, func(name string, value *yaml.Node) (err error) {
		switch name {
		case "faults":
			a.Faults, err = parseNames(file, value, name, func(s string) (string, error) { return parseKind(s, faults) })
		case "anomalies":
			a.Anomalies, err = parseNames(file, value, name, func(s string) (string, error) { return s, nil })
		default:
			*texts[name], err = file.Text(value)
		}
		return err
	})
	if err != nil {
		return a, err
	}
	if err := a.check(); err != nil {
		return a, file.Errorf(item, "%w", err)
	}
	a.Faults = withoutImplied(a.Faults)
	a.Message = strings.Join(strings.Fields(particulars.ReplaceAllString(a.Message, " ")), " ")
	return a, nil
}

// check returns an error if the entry could accept nothing, or more than the user may expect.
func (a Accepted) check() error {
	if a.Symptom == "" || a.Faults == nil && a.Guarantee == "" {
		return fmt.Errorf("expected the fields symptom and faults, as in a hunt's %s; faults may be []", knownFile)
	}
	if own := anomaly.Symptom(a.Symptom); own != a.Symptom {
		return fmt.Errorf("%s is an anomaly; its symptom is %s", a.Symptom, own)
	}
	symptoms := map[string]bool{}
	for _, name := range anomaly.Names() {
		symptoms[anomaly.Symptom(name)] = true
	}
	// The checkers of a user have symptoms of their own, so only a misspelled one is an error.
	near := options.Nearest(a.Symptom, slices.Sorted(maps.Keys(symptoms)))
	if !symptoms[a.Symptom] && near != "" {
		return fmt.Errorf("unknown symptom %q; did you mean %s?", a.Symptom, near)
	}
	for _, name := range a.Anomalies {
		if anomaly.Symptom(name) != a.Symptom {
			return fmt.Errorf("%q is not an anomaly of the symptom %s", name, a.Symptom)
		}
	}
	return nil
}

// parseNames returns the items of a list, each as `parse` returns it. The result is not nil.
func parseNames(file strictyaml.File, list *yaml.Node, what string, parse func(string) (string, error)) ([]string, error) {
	items, err := file.List(list, what, knownItemsMax)
	if err != nil {
		return nil, err
	}
	names := []string{}
	for _, item := range items {
		name, err := file.Text(item)
		if err != nil {
			return nil, err
		}
		if name, err = parse(name); err != nil {
			return nil, file.Errorf(item, "%w", err)
		}
		names = append(names, name)
	}
	return names, nil
}

// parseKind returns the kind for the name of a kind or of a fault.
func parseKind(name string, faults []nemesis.Fault) (string, error) {
	known := []string{crashKind, powerCutKind, tornKind, xfsKind, posixKind, silenceKind}
	for _, f := range faults {
		known = append(known, f.Name)
	}
	fault, variant, _ := strings.Cut(name, ":")
	if !slices.Contains(known, fault) {
		return "", options.Unknown("fault", fault, known)
	}
	if variant == "" && kindOf(fault+":any") == fault+":any" {
		return "", fmt.Errorf("expected %s with its variant, as in a hunt's %s", fault, knownFile)
	}
	return kindOf(name), nil
}

// knownEntries returns a file for Options.Known that accepts all findings.
func (s Summary) knownEntries() []byte {
	lines := []string{"# The findings of this hunt. Copy those that you accept into the file for `faultline hunt --known`."}
	field := func(name, value string) {
		if value != "" {
			lines = append(lines, fmt.Sprintf("  %s: %s", name, strconv.Quote(value)))
		}
	}
	for _, f := range s.Findings {
		var faults []string
		for _, kind := range f.Signature.Faults {
			faults = append(faults, strconv.Quote(kind))
		}
		lines = append(lines, "- symptom: "+strconv.Quote(f.Signature.Symptom))
		lines = append(lines, "  faults: ["+strings.Join(faults, ", ")+"]")
		field("message", f.Signature.Message)
		field("trigger", f.Signature.Trigger)
		field("guarantee", f.Guarantee)
		field("note", cmp.Or(f.Note, f.Anomaly+" in "+s.Subject))
	}
	if len(s.Findings) == 0 {
		lines = append(lines, "[]")
	}
	return []byte(strings.Join(lines, "\n") + "\n")
}
