package command

import (
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker/synth"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/options"
)

// completeFlags lets the shell complete the values of those flags and arguments of c that take names.
func (env *Env) completeFlags(c *cobra.Command) {
	completions := map[string]cobra.CompletionFunc{
		"system":   orFiles(completeEntries(env.systemEntries)),
		"workload": env.completeWorkload,
		"level":    completeEntries(levelEntries),
		"on":       completeEntries(env.environmentEntries),
		"version":  env.completeVersion,
		"nemesis":  env.completeFaults,
		"opt":      env.completeOption,
		"language": completeWords("python", "java", "go", "node"),
		"model":    completeEntries(modelEntries),
	}
	switch c.Name() {
	case "init":
		completions["client"] = completeWords("redis", "zookeeper", "etcd", "postgres")
	case "gen":
		completions["model"] = completeWords(synth.Models()...)
	case "suite":
		c.ValidArgsFunction = orFiles(completeEntries(suiteEntries))
	}
	for name, complete := range completions {
		if c.Flags().Lookup(name) != nil {
			_ = c.RegisterFlagCompletionFunc(name, complete) // it fails only for an unknown flag
		}
	}
}

// correctBashCompletion makes `faultline completion bash` print a script that can complete lists of faults.
func correctBashCompletion(root *cobra.Command) {
	root.InitDefaultCompletionCmd()
	bash, _, _ := root.Find([]string{"completion", "bash"}) // the call above has added this command
	bash.RunE = func(c *cobra.Command, _ []string) error {
		plain, _ := c.Flags().GetBool("no-descriptions") // cobra declares this flag
		var script strings.Builder
		if err := root.GenBashCompletionV2(&script, !plain); err != nil {
			return err
		}
		_, err := io.WriteString(c.OutOrStdout(), shell.CompleteLists(script.String()))
		return err
	}
}

func completeWords(words ...string) cobra.CompletionFunc {
	return func(_ *cobra.Command, _ []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		return startingWith(typed, slices.Clone(words)), cobra.ShellCompDirectiveNoFileComp
	}
}

// orFiles lets the shell offer files if no name matches.
func orFiles(complete cobra.CompletionFunc) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		names, _ := complete(c, args, typed)
		return names, cobra.ShellCompDirectiveDefault
	}
}

// completeWorkload offers the workloads of the built-in system that --system names, and otherwise all.
func (env *Env) completeWorkload(
	c *cobra.Command, args []string, typed string,
) ([]cobra.Completion, cobra.ShellCompDirective) {
	lab, system := env.Lab, flagOrDefault(c, "system")
	lab.Systems = slices.DeleteFunc(slices.Clone(lab.Systems), func(s clients.System) bool { return s.Name != system })
	entries := env.workloadEntries()
	if cells := lab.Matrix(); len(cells) > 0 && flagOrDefault(c, "client") == "" { // a program brings its own workloads
		entries = slices.DeleteFunc(entries, func(e entry) bool {
			return !slices.ContainsFunc(cells, func(x faultline.Cell) bool { return x.Runs && x.Workload == e.Name })
		})
	}
	return completeEntries(func() []entry { return entries })(c, args, typed)
}

// startingWith returns the completions that begin with typed.
func startingWith(typed string, all []cobra.Completion) []cobra.Completion {
	return slices.DeleteFunc(all, func(c cobra.Completion) bool { return !strings.HasPrefix(c, typed) })
}

func completeEntries(entries func() []entry) cobra.CompletionFunc {
	return func(_ *cobra.Command, _ []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		var all []cobra.Completion
		for _, e := range entries() {
			all = append(all, cobra.CompletionWithDesc(e.shown(), e.Doc))
		}
		return startingWith(typed, all), cobra.ShellCompDirectiveNoFileComp
	}
}

func (env *Env) environmentEntries() (entries []entry) {
	for _, e := range env.Environments {
		entries = append(entries, entry{Name: e.Name})
	}
	return entries
}

// flagOrDefault returns the value that a flag of c has so far.
func flagOrDefault(c *cobra.Command, name string) string {
	f := c.Flags().Lookup(name)
	switch {
	case f == nil:
		return ""
	case f.Changed:
		return f.Value.String()
	}
	return f.DefValue
}

// named returns the entry with a name, or an empty one.
func named(entries []entry, name string) entry {
	if i := slices.Index(namesOf(entries), name); i >= 0 {
		return entries[i]
	}
	return entry{}
}

func (env *Env) completeVersion(c *cobra.Command, _ []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
	versions := slices.Clone(named(env.systemEntries(), flagOrDefault(c, "system")).Versions)
	return startingWith(typed, versions), cobra.ShellCompDirectiveNoFileComp
}

// completeFaults completes the last of a list of faults. After a colon it offers the fault's variants.
func (env *Env) completeFaults(_ *cobra.Command, _ []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
	before := typed[:strings.LastIndex(typed, ",")+1]
	var all []cobra.Completion
	for _, f := range env.faultEntries() {
		all = append(all, cobra.CompletionWithDesc(before+f.Name, f.Doc))
		if !strings.HasPrefix(typed, before+f.Name+":") {
			continue
		}
		for _, a := range f.Args {
			all = append(all, cobra.CompletionWithDesc(before+f.Name+":"+a.Name, a.Doc))
		}
	}
	return startingWith(typed, all), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
}

// completeOption completes the name of an option, and after "=" its value.
func (env *Env) completeOption(c *cobra.Command, _ []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
	name, _, hasName := strings.Cut(typed, "=")
	var all []cobra.Completion
	for _, o := range env.optionsOf(c) {
		if !hasName {
			all = append(all, cobra.CompletionWithDesc(o.Name+"=", o.Doc))
		}
		if hasName && o.Name == name {
			for _, value := range offeredValues(o) {
				all = append(all, name+"="+value)
			}
		}
	}
	directive := cobra.ShellCompDirectiveNoFileComp
	if !hasName {
		directive |= cobra.ShellCompDirectiveNoSpace
	}
	return startingWith(typed, all), directive
}

func offeredValues(o options.Option) []string {
	if o.Kind == options.Bool {
		return []string{"true", "false"}
	}
	return o.Values
}

// optionsOf returns the options of the system, workload, environment and faults that c names so far.
func (env *Env) optionsOf(c *cobra.Command) []options.Option {
	all := slices.Concat(
		named(env.systemEntries(), flagOrDefault(c, "system")).Options,
		named(env.workloadEntries(), flagOrDefault(c, "workload")).Options,
		named(env.runEntries(), flagOrDefault(c, "on")).Options,
		spec.RunOptions(),
	)
	faults := flagOrDefault(c, "nemesis")
	for fault := range strings.SplitSeq(faults, ",") {
		name, _, _ := strings.Cut(fault, ":")
		all = append(all, named(env.faultEntries(), name).Options...)
	}
	return all
}
