package command

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/faultline-dev/faultline/reports/render"
)

// A helpGroup is a heading of --help, with the names of the commands or flags below it, in their order.
type helpGroup struct{ title, names string }

func commandGroups() []helpGroup {
	return []helpGroup{
		{"Main Commands:", "run suite hunt check init"},
		{"Result Commands:", "report replay shrink compare merge serve"},
		{"Other Commands:", "list doctor images gen version node"},
	}
}

// mainFlags returns the few flags with which a user of a command begins. Commands with few flags have none.
func mainFlags(command string) string {
	switch command {
	case "run":
		return "system client workload nemesis time level opt"
	case "hunt":
		return "system client version for against known ignore-known-bugs resume"
	case "check":
		return "level model ladder html"
	case "suite":
		return "junit markdown resume shard dry-run"
	}
	return ""
}

// flagGroups sorts the flags of all commands, except their main flags.
func flagGroups() []helpGroup {
	return []helpGroup{
		{"Flags for the system:", "on nodes version image binary config compose target bug opt"},
		{"Flags for the load and the faults:", "workload concurrency keys rate time nemesis interval plan faults seed"},
		{"Flags for many runs:", "seeds for stage findings replays shrink keep-going fail-fast keep-clusters parallel shard"},
		{"Flags for reading a history:", "format field op outcome reply ignore-op initial clients order time-unit join"},
		{"Flags for the checks:", "max-outage online engine ignore timeout memory check-timeout check-memory"},
		{"Flags for the output:", "verbose quiet json runs keep-data junit figures annotations edn"},
	}
}

// pipedHelpWidth is the width of --help in a pipe, which usually leads to a pager.
const pipedHelpWidth = 100

func (env *Env) helpWidth() int { return cmp.Or(env.width(), pipedHelpWidth) }

// printHelp prints the description of a command and its usage. It wraps the paragraphs that are too wide again.
func (env *Env) printHelp(c *cobra.Command, _ []string) {
	w, width := c.OutOrStdout(), env.helpWidth()
	tooWide := func(line string) bool { return utf8.RuneCountInString(line) >= width }
	for paragraph := range strings.SplitSeq(strings.TrimSpace(cmp.Or(c.Long, c.Short)), "\n\n") {
		isList := strings.Contains("\n"+paragraph, "\n ") || strings.Contains(paragraph, "\t")
		if !isList && slices.ContainsFunc(strings.Split(paragraph, "\n"), tooWide) {
			paragraph = strings.Join(render.Document{render.Paragraph(paragraph)}.Lines(render.Screen{Width: width}), "\n")
		}
		fmt.Fprintf(w, "%s\n\n", paragraph)
	}
	fmt.Fprint(w, c.UsageString())
}

// printUsage prints the part of --help after the description, with commands and flags in groups.
// It replaces cobra's template, which can neither group flags nor keep the order of commands.
func (env *Env) printUsage(c *cobra.Command) error {
	w := c.OutOrStderr()
	fmt.Fprintf(w, "Usage:\n  %s\n", c.UseLine())
	if c.HasAvailableSubCommands() {
		fmt.Fprintf(w, "  %s [command]\n", c.CommandPath())
	}
	if c.HasExample() {
		fmt.Fprintf(w, "\nExamples:\n%s\n", c.Example)
	}
	printCommands(w, c, env.helpWidth())
	printFlags(w, c, env.helpWidth())
	if c.HasAvailableSubCommands() {
		fmt.Fprintf(w, "\n`%s COMMAND --help` describes a command.\n", c.CommandPath())
	}
	return nil
}

// printCommands prints the subcommands of c. Those that no group names join the last group.
func printCommands(w io.Writer, c *cobra.Command, width int) {
	groups := []helpGroup{{title: "Commands:"}}
	if !c.HasParent() {
		groups = commandGroups()
	}
	left := slices.DeleteFunc(slices.Clone(c.Commands()), func(sub *cobra.Command) bool {
		return !sub.IsAvailableCommand() && sub.Name() != "help"
	})
	if len(left) == 0 {
		return
	}
	column := 0
	for _, sub := range left {
		column = max(column, len(sub.Name()))
	}
	line := func(sub *cobra.Command) { hang(w, fmt.Sprintf("  %-*s  ", column, sub.Name()), sub.Short, width) }
	for _, g := range groups {
		fmt.Fprintf(w, "\n%s\n", g.title)
		for name := range strings.FieldsSeq(g.names) {
			if i := slices.IndexFunc(left, func(sub *cobra.Command) bool { return sub.Name() == name }); i >= 0 {
				line(left[i])
				left = slices.Delete(left, i, i+1)
			}
		}
	}
	for _, sub := range left {
		line(sub)
	}
}

// printFlags prints the flags of c, its main flags first.
func printFlags(w io.Writer, c *cobra.Command, width int) {
	local := c.LocalFlags()
	var all []string
	local.VisitAll(func(f *pflag.Flag) { all = append(all, f.Name) })
	groups := []helpGroup{{"Flags:", strings.Join(all, " ")}}
	if main := mainFlags(c.Name()); main != "" {
		rest := helpGroup{"Other flags:", groups[0].names}
		groups = slices.Concat([]helpGroup{{"Flags:", main}}, flagGroups(), []helpGroup{rest})
	}
	shown := map[string]bool{}
	for _, g := range groups {
		set := pflag.NewFlagSet(g.title, pflag.ContinueOnError)
		set.SortFlags = false
		for name := range strings.FieldsSeq(g.names) {
			if f := local.Lookup(name); f != nil && !shown[name] {
				shown[name] = true
				set.AddFlag(f)
			}
		}
		if set.HasAvailableFlags() {
			fmt.Fprintf(w, "\n%s\n%s", g.title, flagUsages(set, width))
		}
	}
	if c.HasAvailableInheritedFlags() {
		fmt.Fprintf(w, "\nGlobal Flags:\n%s", flagUsages(c.InheritedFlags(), width))
	}
}

// flagUsages describes flags. It hides from pflag that a flag is a switch, or pflag would add "[=true|false]" to its name.
func flagUsages(flags *pflag.FlagSet, width int) string {
	shown := pflag.NewFlagSet(flags.Name(), pflag.ContinueOnError)
	shown.SortFlags = false
	flags.VisitAll(func(f *pflag.Flag) {
		plain := *f
		if f.Value.Type() == "bool" {
			plain.Value = struct{ pflag.Value }{f.Value}
		}
		shown.AddFlag(&plain)
	})
	return shown.FlagUsagesWrapped(width)
}
