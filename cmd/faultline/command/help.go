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
		{"Main Commands:", "suite run hunt check init"},
		{"Result Commands:", "report replay shrink compare merge serve"},
		{"Other Commands:", "list doctor images version"},
	}
}

// helpAll is the flag that shows the whole description of a command, and all its examples and flags.
const helpAll = "help-all"

// addHelpFlags gives all commands --help and --help-all. Both set one variable, which makes cobra print the help.
func addHelpFlags(root *cobra.Command) {
	wanted := root.PersistentFlags().BoolP("help", "h", false, "show the main examples and flags")
	root.PersistentFlags().BoolVar(wanted, helpAll, false, "show the whole description, and all examples and flags")
}

// A shortHelp is what --help shows of a command whose whole help does not fit on one screen. Of the examples, it shows
// those before the first empty line.
type shortHelp struct {
	paragraphs int    // how many of the description, from its beginning
	flags      string // the few flags that most users need
}

// shortHelpOf returns the short help of c, and whether the user has asked for it. Other commands always show everything.
func shortHelpOf(c *cobra.Command) (_ shortHelp, isShort bool) {
	short, exists := map[string]shortHelp{
		"faultline": {2, ""},
		"suite":     {3, "case version config opt shrink junit dry-run"},
		"run":       {2, "system workload nemesis time opt level version on seed"},
		"hunt":      {2, "system client version for known ignore-known-bugs resume"},
		"check":     {2, "level model ladder html json"},
		"init":      {3, "client language operations compose ci suite"},
		"replay":    {2, "system client config binary image"},
		"shrink":    {1, "limit against system client config binary"},
		"compare":   {2, "html verbose baseline gate"},
	}[c.Name()]
	return short, exists && !c.Flags().Changed(helpAll)
}

// flagGroups sorts the flags of all commands, except their main flags.
func flagGroups() []helpGroup {
	return []helpGroup{
		{"Flags for the system:", "client on nodes version image binary config compose target bug opt"},
		{"Flags for the load and the faults:", "workload concurrency keys rate time nemesis interval plan faults seed"},
		{"Flags for many runs:", "seeds for resume stage findings replays shrink keep-going fail-fast keep-clusters parallel shard"},
		{"Flags for reading a history:", "format field op outcome reply ignore-op initial clients order time-unit join"},
		{"Flags for the checks:", "max-outage online engine ignore timeout memory check-timeout check-memory"},
		{"Flags for the output:", "verbose quiet json runs keep-data junit markdown figures annotations edn"},
	}
}

// pipedHelpWidth is the width of --help in a pipe, which usually leads to a pager.
const pipedHelpWidth = 100

func (env *Env) helpWidth() int { return cmp.Or(env.width(), pipedHelpWidth) }

// printHelp prints the description of a command and its usage. It wraps the paragraphs that are too wide again.
func (env *Env) printHelp(c *cobra.Command, _ []string) {
	w, width := c.OutOrStdout(), env.helpWidth()
	tooWide := func(line string) bool { return utf8.RuneCountInString(line) >= width }
	paragraphs := strings.Split(strings.TrimSpace(cmp.Or(c.Long, c.Short)), "\n\n")
	if short, isShort := shortHelpOf(c); isShort {
		paragraphs = paragraphs[:short.paragraphs]
	}
	for _, paragraph := range paragraphs {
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
	_, isShort := shortHelpOf(c)
	usage, examples := c.UseLine(), c.Example
	var more []string
	if c.HasAvailableSubCommands() {
		usage = c.CommandPath() + " COMMAND [flags]"
		more = append(more, "`"+c.CommandPath()+" COMMAND --help` describes a command.")
	}
	if isShort {
		examples, _, _ = strings.Cut(examples, "\n\n")
		more = append(more, "`"+c.CommandPath()+" --help-all` shows everything.")
	}
	fmt.Fprintf(w, "Usage:\n  %s\n", usage)
	if c.HasExample() {
		fmt.Fprintf(w, "\nExamples:\n%s\n", examples)
	}
	printCommands(w, c, env.helpWidth())
	printFlags(w, c, env.helpWidth())
	if more != nil {
		fmt.Fprintf(w, "\n%s\n", strings.Join(more, " "))
	}
	return nil
}

// printCommands prints the subcommands of c. Those that no group names join the last group, except in a short help.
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
	if _, isShort := shortHelpOf(c); !isShort {
		for _, sub := range left {
			line(sub)
		}
	}
}

// printFlags prints the flags of c, its main flags first. A short help has only the main flags.
func printFlags(w io.Writer, c *cobra.Command, width int) {
	var all []string
	c.Flags().VisitAll(func(f *pflag.Flag) { all = append(all, f.Name) })
	groups := []helpGroup{{"Flags:", strings.Join(all, " ")}}
	switch short, isShort := shortHelpOf(c); {
	case isShort:
		groups[0].names = short.flags
	case short.flags != "":
		rest := helpGroup{"Other flags:", groups[0].names}
		groups = slices.Concat([]helpGroup{{"Flags:", short.flags}}, flagGroups(), []helpGroup{rest})
	}
	shown := map[string]bool{}
	for _, g := range groups {
		set := pflag.NewFlagSet(g.title, pflag.ContinueOnError)
		set.SortFlags = false
		for name := range strings.FieldsSeq(g.names) {
			if f := c.Flags().Lookup(name); f != nil && !shown[name] {
				shown[name] = true
				set.AddFlag(f)
			}
		}
		if set.HasAvailableFlags() {
			fmt.Fprintf(w, "\n%s\n%s", g.title, flagUsages(set, width))
		}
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
