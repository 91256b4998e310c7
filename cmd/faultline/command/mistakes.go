package command

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker/txn"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/systemfile"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// singleValue is the value of a flag that must not be set to two different values.
type singleValue struct {
	pflag.Value
	given []string
}

// Set implements pflag.Value.
func (o *singleValue) Set(s string) error {
	if len(o.given) > 0 && o.given[0] != s {
		return &repeated{[2]string{o.given[0], s}}
	}
	o.given = append(o.given, s)
	if n, err := strconv.ParseUint(s, 10, 64); err == nil && strings.Contains(o.Type(), "int") {
		s = strconv.FormatUint(n, 10) // pflag would read 010 as octal
	}
	return o.Value.Set(s)
}

// repeated is the error for a flag that was set to two different values.
type repeated struct{ values [2]string }

func (r *repeated) Error() string {
	return fmt.Sprintf("is given twice, as %s and %s; use one of them", r.values[0], r.values[1])
}

// onlyOnce makes all flags return an error if they are set to two different values. It does not
// change flags that accept several values.
func onlyOnce(flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) {
		if _, list := f.Value.(pflag.SliceValue); !list {
			f.Value = &singleValue{Value: f.Value}
		}
		if f.DefValue == "0s" {
			f.DefValue = "0" // so that --help omits it, as it does for other zero values
		}
	})
}

// flagMistake returns an error that explains a wrong flag: which flag, which value, and what is
// expected.
func flagMistake(cmd *cobra.Command, err error) error {
	if e, ok := errors.AsType[*pflag.NotExistError](err); ok {
		if hint := flagHint(cmd.Name(), e.GetSpecifiedName()); hint != "" {
			return fmt.Errorf("%w (%s)", err, hint)
		}
		var names []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
		if near := options.Nearest(e.GetSpecifiedName(), names); near != "" {
			return fmt.Errorf("%w (did you mean --%s?)", err, near)
		}
		return err
	}
	if e, ok := errors.AsType[*pflag.ValueRequiredError](err); ok {
		return fmt.Errorf("--%s needs a value", e.GetSpecifiedName())
	}
	e, ok := errors.AsType[*pflag.InvalidValueError](err)
	if !ok {
		return err
	}
	if r, ok := errors.AsType[*repeated](err); ok {
		if e.GetFlag().Name == "nemesis" {
			return fmt.Errorf("--nemesis is given twice; separate faults with commas: --nemesis %s", shell.Quote(r.values[0]+","+r.values[1]))
		}
		return fmt.Errorf("--%s %w", e.GetFlag().Name, r)
	}
	name, value, cause := e.GetFlag().Name, cmp.Or(e.GetValue(), `""`), e.Unwrap()
	expected := map[string]string{
		"int": "an integer", "uint64": "an integer of 0 or more", "float64": "a number", "bool": "true or false", "duration": "a duration like 500ms, 10s or 2m",
	}[e.GetFlag().Value.Type()]
	if v, ok := e.GetFlag().Value.(*singleValue); ok && expected != "" {
		if _, explained := v.Value.(faultline.Field); !explained { // pflag's own types pass on their parser's error
			return fmt.Errorf("--%s %s: expected %s", name, value, expected)
		}
	}
	return fmt.Errorf("--%s %s: %w", name, value, cause)
}

// flagHint returns advice for a flag that users expect from other tools or other commands, or "".
func flagHint(command, flag string) string {
	return map[string]string{
		"run --duration":         "did you mean --time?",
		"hunt --duration":        "did you mean --for?",
		"run --time-limit":       "did you mean --time? It needs a unit, as in --time 60s",
		"hunt --time-limit":      "did you mean --for? It needs a unit, as in --for 10m",
		"run --clients":          "did you mean --concurrency? It sets the number of clients",
		"hunt --clients":         "did you mean --concurrency? It sets the number of clients",
		"run --test-count":       "did you mean --seeds, as in --seeds 1..10?",
		"run --node-count":       "did you mean --nodes?",
		"run --nemesis-interval": "did you mean --interval?",
		"run --junit":            "each run writes junit.xml into its folder, such as runs/latest/junit.xml",
		"run --html":             "each run writes index.html into its folder; `faultline report --open` opens the latest",
		"hunt --html":            "each hunt writes index.html into its folder; `faultline report --open` opens the latest",
	}[command+" --"+flag]
}

// seedsMistake returns an error for a flag of `run` that needs --seeds.
func seedsMistake(flags *pflag.FlagSet) error {
	const advice = "works only with a range of seeds; add --seeds, like --seeds 1..1000"
	switch {
	case flags.Changed("for"):
		return exit.Usagef("--for %s. To set the length of one run, use --time %s", advice, flags.Lookup("for").Value)
	case flags.Changed("shard"):
		return exit.Usagef("--shard %s", advice)
	}
	return nil
}

// levelMistake returns an error for a misspelt level. It does not depend on the workload, which a seed may choose.
func levelMistake(t faultline.Test) error {
	level := t.Options["level"]
	name, _, _ := strings.Cut(level, ":")
	var names []string
	for _, e := range levelEntries() {
		known, _, _ := strings.Cut(e.Name, ":")
		names = append(names, known)
	}
	near := options.Nearest(name, names)
	_, notIsolation := txn.ParseLevel(level) // it also knows the names of other tools
	hasOwnOptions := clients.IsSystemFile(t.System)
	if near == "" || strings.EqualFold(near, strings.TrimSpace(name)) || notIsolation == nil || hasOwnOptions {
		return nil
	}
	return exit.Usagef("unknown level %q; did you mean %s? `faultline list levels` shows all", level, near)
}

// warnOfMistakes warns of flags that are valid, but probably not what the user meant.
func (env *Env) warnOfMistakes(cmd *cobra.Command, _ []string) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		switch f.Name {
		case "memory", "check-memory":
			env.warn(sizeWarnings("--"+f.Name, f.Value.String())...)
		case "system":
			env.warn(systemWarnings(f.Value.String(), env.mayFailDisks(cmd))...)
		}
	})
}

// warn prints likely mistakes in the input.
func (env *Env) warn(warnings ...string) {
	for _, w := range warnings {
		env.complain(errors.New("warning: " + w))
	}
}

// sizeWarnings warns of a number without a unit that is too small to be meant as bytes.
func sizeWarnings(name, size string) []string {
	if n, err := strconv.ParseFloat(size, 64); err != nil || !(n > 0 && n < 1<<20) {
		return nil
	}
	return []string{fmt.Sprintf("%s %s has no unit, so it means bytes; add one, like %[2]sMiB or %[2]sGiB", name, size)}
}

// systemWarnings returns the likely mistakes in a system file. Its errors are reported when the test
// is resolved. disks is true if the test may have disk faults.
func systemWarnings(name string, disks bool) []string {
	if !clients.IsSystemFile(name) {
		return nil
	}
	s, err := systemfile.Open(name)
	if err != nil {
		return nil
	}
	return append(systemfile.Warnings([]byte(s.File.Source), name), composeWarnings(s, disks)...)
}

// extraArgument returns an error for an unexpected argument. In `--nemesis kill pause`, it explains
// that a comma is missing.
func extraArgument(env *Env, cmd *cobra.Command, args []string) error {
	if f := cmd.Flags().Lookup("nemesis"); f != nil && f.Changed {
		fault, _, _ := strings.Cut(strings.Trim(args[0], ","), ":")
		if _, err := nemesis.Find(env.Faults, fault); err == nil {
			return exit.Usagef("separate faults with commas: --nemesis %s", shell.Quote(strings.Join(strings.FieldsFunc(
				f.Value.String()+" "+strings.Join(args, " "), func(r rune) bool { return r == ' ' || r == ',' }), ",")))
		}
	}
	isSystem := slices.Contains(namesOf(env.systemEntries()), args[0]) || clients.IsSystemFile(args[0])
	if f := cmd.Flags().Lookup("system"); f != nil && !f.Changed && isSystem {
		return exit.Usagef("unexpected argument %q; to test that system, use `%s --system %s`",
			args[0], cmd.CommandPath(), shell.Quote(args[0]))
	}
	return exit.Usagef("unexpected argument %q; `%s` takes only flags, see `%[2]s --help`", args[0], cmd.CommandPath())
}

// faultsMistake returns an error if --faults, which takes a file, was given the names of faults.
func faultsMistake(env *Env, cmd *cobra.Command) error {
	file := cmd.Flags().Lookup("faults")
	if file == nil || cmd.Flags().Lookup("nemesis") == nil {
		return nil
	}
	value := file.Value.String()
	first, _, _ := strings.Cut(value, ",")
	name, _, _ := strings.Cut(first, ":")
	_, unknown := nemesis.Find(env.Faults, name)
	_, missing := os.Lstat(value)
	if isMistake := unknown == nil && missing != nil; isMistake {
		return exit.Usagef("--faults takes a file that declares your own faults; to choose faults, use --nemesis %s", shell.Quote(value))
	}
	return nil
}

// wrongArguments returns an error for a wrong number of arguments.
func wrongArguments(cmd *cobra.Command, args []string) error {
	what := "an argument is missing"
	if n := len(args); n > 0 {
		what = fmt.Sprintf("unexpected argument %q", args[n-1])
	}
	return exit.Usagef("%s; usage: %s", what, cmd.UseLine())
}

// mayFailDisks reports whether a command may inject disk faults. Only the flags of a single run can rule them out.
func (env *Env) mayFailDisks(cmd *cobra.Command) bool {
	if cmd.Name() != "run" {
		return true
	}
	flag := func(name string) string { return cmd.Flags().Lookup(name).Value.String() }
	faults := []string{flag("nemesis")}
	for _, w := range env.Workloads {
		if slices.Contains(spec.Names(flag("workload")), w.Name) {
			faults = append(faults, w.Nemesis)
		}
	}
	return strings.Contains(strings.Join(faults, ","), "disk") || flag("plan") != ""
}
