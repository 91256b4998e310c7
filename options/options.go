// Package options describes and parses options in the form key=value. Systems, workloads and faults
// have such options. Errors list the names or values that are allowed.
package options

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// Kind is the type of an option's value.
type Kind string

// All kinds of options.
const (
	String   Kind = "string"
	Int      Kind = "int"
	Float    Kind = "float"
	Bool     Kind = "bool"
	Duration Kind = "duration"
)

// Option describes one option. If Values is not empty, only these values are allowed.
type Option struct {
	Name    string   `json:"name"`
	Doc     string   `json:"doc"`
	Kind    Kind     `json:"kind"`
	Default string   `json:"default"`
	Values  []string `json:"values,omitempty"`
	// Min and Max limit the value of an Int, Float or Duration, such as "1" or "500ms". "" means no
	// limit.
	Min string `json:"min,omitempty"`
	Max string `json:"max,omitempty"`
	// Advanced is set if the option is mainly for hunts and the bundled suites. Lists show it apart, after the others.
	Advanced bool `json:"advanced,omitempty"`

	// Vary lists the values from which simulated runs, and others with vary=true, choose at random (see
	// Random). If Vary is empty, the default is used.
	Vary []string `json:"-"`
	// Rare makes simulated runs vary this option less often, because its other values cost much time
	// and few bugs need them.
	Rare bool `json:"-"`

	// Hunt is like Vary, but only hunts choose from it. So adding it changes the meaning of no seed.
	Hunt []string `json:"-"`
	// Promises lists the values of a system's option that decides what the system promises, the
	// strongest first. Hunts begin with the strongest, and report which values they have tested.
	Promises []string `json:"-"`
	// Alone is a value with which a single node starts sooner, such as a short election timeout. The
	// search of crash states uses it.
	Alone string `json:"-"`
	// Rounds replaces the default of a system's option in a run with rounds. It shortens a wait.
	Rounds string `json:"-"`
	// Dense replaces the default in a run with a dense schedule of partitions. Without it, Rounds applies there too.
	Dense string `json:"-"`
	// Fixed says why hunts never change an option that has none of Vary, Hunt, Promises and Mode.
	Fixed string `json:"-"`

	// Mode is set if each value is a different way to use the system, which must be tested
	// separately.
	Mode bool `json:"-"`
	// System is the only system that the option affects, or "" if it affects all.
	System string `json:"-"`
	// Only lists the workloads that the option affects; if it is empty, the option affects all
	// workloads. Except lists workloads that the option does not affect.
	Only, Except []string `json:"-"`
	// Finds lists the values that can cause anomalies even without faults, such as reads=local. It
	// maps each value to the expected anomaly, or to "any".
	Finds map[string]string `json:"-"`

	// For contains defaults of a system's option for single workloads, by the workload's name.
	For map[string]string `json:"-"`
	// Server is set if the option configures the server. It is refused for nodes that are already
	// running.
	Server bool `json:"-"`
	// Describes is set if the option configures the servers that faultline starts, but can also describe nodes that
	// are already running. For such nodes its default is only an assumption.
	Describes bool `json:"-"`
	// Inherits is set if clients keep the server's own value while the option is "". A run then asks the nodes for it.
	Inherits bool `json:"-"`
	// Since is the oldest version of the system that has the option, or "" if all have it.
	Since string `json:"since,omitempty"`
}

// Config is the name of the option with which users add lines to the configuration of a server.
const Config = "config"

// ValueSize is the name of the option that makes clients pad their values.
const ValueSize = "value-size"

// Affects reports whether the option matters for a workload.
func (o Option) Affects(workload string) bool {
	return (len(o.Only) == 0 || slices.Contains(o.Only, workload)) && !slices.Contains(o.Except, workload)
}

// Values contains the value of every option, in text form.
type Values map[string]string

// Resolve checks the given options, and adds the default values of all others. If a name or value
// is invalid, the error lists what is allowed.
func Resolve(specs []Option, given map[string]string) (Values, error) {
	v := Values{}
	for _, o := range specs {
		v[o.Name] = o.Default
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		i := slices.IndexFunc(specs, func(o Option) bool { return o.Name == name })
		if i < 0 {
			return nil, Unknown("option", name, names(specs))
		}
		if err := specs[i].check(given[name]); err != nil {
			return nil, withSimilarOption(err, specs, name, given[name])
		}
		v[name] = given[name]
	}
	return v, nil
}

func names(specs []Option) []string {
	var n []string
	for _, o := range specs {
		n = append(n, o.Name)
	}
	slices.Sort(n)
	return n
}

func (o Option) check(s string) error {
	if s == "" && o.Server && o.Default == "" { // the server's own value
		return nil
	}
	if len(o.Values) > 0 {
		if !slices.Contains(o.Values, s) {
			return fmt.Errorf("option %s=%s: expected one of %s", o.Name, s, strings.Join(o.Values, ", "))
		}
		return nil
	}
	if o.Name == Config && o.Server && strings.Contains(s, "\n") { // the lines may have a password
		return errors.New(`option config: separate its lines with ";", or pass the whole file with --config FILE`)
	}
	if o.Kind == String && strings.ContainsFunc(s, unicode.IsControl) {
		return fmt.Errorf("option %s=%q: the value must not contain line breaks or other control characters", o.Name, s)
	}
	n, err := o.number(s)
	if err != nil {
		return fmt.Errorf("option %s=%s: expected %s", o.Name, s, o.article())
	}
	for _, b := range []struct {
		bound, words string
		sign         float64
	}{{o.Min, "at least", 1}, {o.Max, "at most", -1}} {
		if b.bound == "" {
			continue
		}
		if m, err := o.number(b.bound); err == nil && (n-m)*b.sign < 0 {
			return fmt.Errorf("option %s=%s: expected %s %s", o.Name, s, b.words, b.bound)
		}
	}
	return nil
}

func (o Option) article() string {
	switch o.Kind {
	case Int:
		return "an integer"
	case Float:
		return "a number"
	case Bool:
		return "true or false"
	case Duration:
		return "a duration like 500ms or 2s"
	case String:
		return "a string"
	}
	return string(o.Kind)
}

// number returns s as a number, to compare it with Min and Max. It returns 0 for kinds that cannot
// be compared.
func (o Option) number(s string) (float64, error) {
	switch o.Kind {
	case Int:
		n, err := strconv.Atoi(s)
		return float64(n), err
	case Float:
		return strconv.ParseFloat(s, 64)
	case Bool:
		_, err := strconv.ParseBool(s)
		return 0, err
	case Duration:
		d, err := time.ParseDuration(s)
		return float64(d), err
	case String:
		return 0, nil
	}
	return 0, fmt.Errorf("options: unknown kind %q", o.Kind)
}

// The following methods return the value of an option. They return the zero value if the name is
// unknown, so that code can read an option which only some systems or environments have. Write the
// name as a literal: a test then checks that it is declared.

// String returns the option's text.
func (v Values) String(name string) string { return v[name] }

// Int returns the option as an integer.
func (v Values) Int(name string) int { n, _ := strconv.Atoi(v[name]); return n }

// Float returns the option as a float64.
func (v Values) Float(name string) float64 { f, _ := strconv.ParseFloat(v[name], 64); return f }

// Bool returns the option as a bool.
func (v Values) Bool(name string) bool { b, _ := strconv.ParseBool(v[name]); return b }

// Duration returns the option as a duration.
func (v Values) Duration(name string) time.Duration { d, _ := time.ParseDuration(v[name]); return d }

// ParseSize parses a size such as 512MiB, and returns the number of bytes. Letter case does not
// matter. GB, MB and KB are powers of 1000; G and Gi mean GiB, and so on. No unit means bytes.
func ParseSize(s string) (int64, error) {
	s = strings.TrimSpace(s)
	number := strings.TrimRightFunc(s, unicode.IsLetter)
	units := map[string]float64{"": 1, "b": 1}
	for i, prefix := range []string{"k", "m", "g", "t"} {
		binary := math.Pow(1024, float64(i+1))
		units[prefix], units[prefix+"i"], units[prefix+"ib"], units[prefix+"b"] = binary, binary, binary, math.Pow(1000, float64(i+1))
	}
	f, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if f *= units[strings.ToLower(s[len(number):])]; err != nil || !(f > 0 && f < 1<<62) {
		return 0, errors.New("expected a size like 512MiB or 2GiB")
	}
	return max(1, int64(f)), nil // 0 would mean no limit
}
