package command

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly/checks"
	"github.com/faultline-dev/faultline/checker/anomaly/guide"
	"github.com/faultline-dev/faultline/checker/auto"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
)

// entry is one line of a list.
type entry struct {
	Name    string           `json:"name"`
	Doc     string           `json:"doc"`
	Args    []nemesis.Arg    `json:"args,omitempty"` // variants of a fault, written after its name and a colon
	Options []options.Option `json:"options,omitempty"`
	// Versions are examples of supported versions, the default first.
	Versions []string `json:"versions,omitempty"`
	// Guide explains an anomaly.
	Guide *guide.Entry `json:"guide,omitempty"`
	// Workloads are those that a system supports.
	Workloads []string `json:"workloads,omitempty"`
	// SelfTest marks a suite that tests faultline itself. These come last.
	SelfTest bool `json:"self_test,omitempty"`

	// title is the name of a checker in results, which can differ from that in JSON.
	title string
}

func (e entry) shown() string { return cmp.Or(e.title, e.Name) }

func newListCmd(env *Env) *cobra.Command {
	list := &cobra.Command{
		Use:   "list",
		Short: "List systems, workloads, faults, levels, options and more",
		Example: `  faultline list systems
  faultline list systems etcd           with its workloads, versions and options
  faultline list faults partition
  faultline list anomalies stale-read   with an example, its usual causes and the next step
  faultline list options                those of a run and of its environment
  faultline list bugs --json`,
		RunE: noSubcommand,
		Args: noArgs,
	}
	var asJSON bool
	list.PersistentFlags().BoolVar(&asJSON, "json", false, "print the list as JSON")
	for _, l := range []listing{
		{"systems", "system", "systems that can be tested", env.systemEntries, "its workloads, versions and options", "etcd"},
		{"workloads", "workload", "workloads, which determine the operations of a test", env.workloadEntries, "its options", "lock"},
		{"faults", "fault", "faults that --nemesis can inject", env.faultEntries, "its variants and options", "partition"},
		{"levels", "level", "consistency models and isolation levels for --level", levelEntries, "", ""},
		{"options", "group of options", "options of a run and of each environment", env.runEntries, "its options", "run"},
		{"anomalies", "anomaly", "anomalies, the most serious first, with the rule that each violates", anomalyEntries, "an example and the usual causes", "stale-read"},
		{"suites", "suite", "bundled suites, which `faultline suite NAME` runs", suiteEntries, "", ""},
		{"checkers", "checker", "checkers that analyze a run", env.checkerEntries, "", ""},
		{"models", "model", "kinds of data for `faultline check --model`", modelEntries, "", ""},
	} {
		list.AddCommand(l.command(env, &asJSON))
	}
	list.AddCommand(&cobra.Command{
		Use: "bugs", Short: "bugs that can be planted in the bundled stores", Example: "  faultline list bugs", Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error { return env.printBugs(asJSON) },
	})
	var asSuite string
	matrix := &cobra.Command{
		Use: "matrix", Short: "which system supports which workload with which options", Example: "  faultline list matrix --suite > conformance.yaml", Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error { return env.printMatrix(asJSON, asSuite) },
	}
	matrix.Flags().StringVar(&asSuite, "suite", "", "print a suite file without faults: 'all' has every supported combination, 'one' has one per system and workload")
	list.AddCommand(matrix)
	return list
}

// noSubcommand prints the help of a command that only has subcommands.
func noSubcommand(cmd *cobra.Command, _ []string) error { return cmd.Help() }

func (env *Env) systemEntries() []entry {
	var es []entry
	for _, s := range env.Systems {
		es = append(es, entry{
			Name: s.Name, Doc: s.Doc, Options: s.Options, Versions: s.Versions.Known,
			Workloads: spec.Parts{Workloads: env.Workloads}.WorkloadsOf(s),
		})
	}
	return es
}

// checkerEntries returns the general checkers, followed by those of specific workloads.
func (env *Env) checkerEntries() []entry {
	var es []entry
	for _, c := range checks.General() {
		es = append(es, entry{Name: c.Name, Doc: c.Doc, title: checks.Title(c.Name)})
	}
	users := map[string][]string{}
	for _, w := range env.Workloads {
		for _, c := range w.Check(checker.Promise{}, checker.Budget{}) {
			users[c.Name()] = append(users[c.Name()], w.Name)
		}
	}
	for _, e := range es {
		delete(users, e.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(users)) {
		es = append(es, entry{Name: name, Doc: "checks runs with --workload " + strings.Join(users[name], "|")})
	}
	return es
}

// runEntries returns the options that belong to no system, workload or fault.
func (env *Env) runEntries() []entry {
	es := []entry{{Name: "run", Doc: "every run", Options: spec.RunOptions()}}
	for _, e := range env.Environments {
		if all := slices.Concat(e.Options, e.Params); all != nil {
			es = append(es, entry{Name: e.Name, Doc: "runs with --on " + e.Name, Options: all})
		}
		if e.Targets != nil {
			es = append(es, entry{Name: "target", Doc: "runs with --target", Options: e.Targets.Options})
		}
	}
	return es
}

func suiteEntries() []entry {
	var es []entry
	for _, name := range suites.Names() {
		es = append(es, entry{Name: name, Doc: suites.Describe(name), SelfTest: !slices.Contains(suites.ForUsers(), name)})
	}
	return es
}

func modelEntries() []entry {
	var es []entry
	for _, m := range auto.Models() {
		es = append(es, entry{Name: m.Name, Doc: m.Doc})
	}
	return es
}

func (env *Env) workloadEntries() []entry {
	var es []entry
	for _, w := range env.Workloads {
		es = append(es, entry{Name: w.Name, Doc: w.Doc, Options: w.Options})
	}
	return es
}

func (env *Env) faultEntries() []entry {
	es := []entry{{Name: "none", Doc: "no faults"}}
	for _, f := range env.Faults {
		e := entry{Name: f.Name, Doc: f.Doc, Options: slices.Concat(nemesis.Common(), f.Options)}
		if e.Args = f.Args; f.Commands {
			e.Args = env.maintenanceArgs(f.Args)
		}
		for i := range e.Options {
			e.Options[i].Name = f.Name + "." + e.Options[i].Name
		}
		es = append(es, e)
	}
	return es
}

// maintenanceArgs returns the given commands and the maintenance tasks of all systems. Each description
// says which systems have the variant.
func (env *Env) maintenanceArgs(commands []nemesis.Arg) []nemesis.Arg {
	var all []nemesis.Arg
	add := func(system, name, doc string) {
		switch i := slices.IndexFunc(all, func(a nemesis.Arg) bool { return a.Name == name }); {
		case i < 0:
			all = append(all, nemesis.Arg{Name: name, Doc: system + ": " + doc})
		case strings.Contains(all[i].Doc, ": "+doc):
			all[i].Doc = strings.Replace(all[i].Doc, ": "+doc, ", "+system+": "+doc, 1)
		default:
			all[i].Doc += ". " + system + ": " + doc
		}
	}
	for _, s := range env.Systems {
		for _, c := range commands {
			if s.Admin.Commands[c.Name] != nil {
				add(s.Name, c.Name, c.Doc)
			}
		}
		for _, t := range s.Admin.Tasks {
			add(s.Name, t.Name, t.Doc)
		}
	}
	return all
}

func (env *Env) printBugs(asJSON bool) error {
	bugs := make([]any, 0)
	for _, s := range env.Systems {
		for _, b := range s.SelfTest.Bugs {
			bugs = append(bugs, b)
		}
	}
	if asJSON {
		return printJSON(env.Stdout, bugs)
	}
	for _, s := range env.Systems {
		for _, b := range s.SelfTest.Bugs {
			fmt.Fprintf(env.Stdout, "%s (%s, %s)\n", b.Name, b.System, b.Workload)
			for _, text := range []string{b.Doc, "breaks: " + b.Rule, "shows as: " + strings.Join(b.Expects, ", ")} {
				hang(env.Stdout, "  ", text, env.width())
			}
		}
	}
	return nil
}

func printJSON(w io.Writer, v any) error {
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(v)
}
