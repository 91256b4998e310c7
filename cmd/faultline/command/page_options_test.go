package command

import (
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
)

// configSyntax ends the description of each system's option "config". The page says it once.
const configSyntax = `; separate several with ";", and write "\;" for a semicolon`

// optionsPage returns docs/reference/options.md.
func optionsPage(env *Env) string {
	var usual, advanced strings.Builder
	for _, part := range []struct {
		title, introduction string
		entries             []entry
	}{
		{"Runs", "`faultline list options NAME` prints the options of one of these groups.\n", env.runEntries()},
		{"Systems", "`faultline list systems NAME` prints the options of one system. " +
			"In `config`, separate several settings with `;`, and write `\\;` for a semicolon.\n", env.systemEntries()},
		{"Workloads", "`faultline list workloads NAME` prints the options of one workload.\n", env.workloadEntries()},
		{"Faults", "`faultline list faults NAME` prints the variants and options of one fault. " +
			"Write them after the fault's name, as in `--nemesis kill:leader --opt kill.for=4s`. All faults have these options:\n" +
			sharedRows{}.options("", nemesis.Common()), ownOptions(env.faultEntries())},
	} {
		fmt.Fprintf(&usual, "\n## %s\n\n%s", part.title, part.introduction)
		usualRows, advancedRows, variants := sharedRows{}, sharedRows{}, sharedRows{}
		for _, e := range part.entries {
			fmt.Fprintf(&usual, "\n### %s\n\n%s\n", e.Name, e.Doc)
			usual.WriteString(variants.variants(e))
			usual.WriteString(usualRows.options(e.Name, slices.DeleteFunc(slices.Clone(e.Options), isAdvanced)))
			heading := e.Name + ", advanced"
			if text := advancedRows.options(heading, slices.DeleteFunc(slices.Clone(e.Options), isUsual)); text != "" {
				fmt.Fprintf(&usual, "\n[Advanced options](#%s)\n", anchorOf(heading))
				fmt.Fprintf(&advanced, "\n### %s\n%s", heading, text)
			}
		}
	}
	return "# Options\n\nSet an option with `--opt NAME=VALUE`, or under `opts` in a suite. `faultline run --help-all` lists the flags. `make docs` generates this page.\n\n" +
		"[Runs](#runs) · [Systems](#systems) · [Workloads](#workloads) · [Faults](#faults) · [Advanced options](#advanced-options)\n" +
		usual.String() +
		"\n## Advanced options\n\nThese options are mainly for hunts and the bundled suites, which use them to reach rare states. Your own tests can set them too.\n" +
		advanced.String()
}

func isAdvanced(o options.Option) bool { return o.Advanced }

func isUsual(o options.Option) bool { return !o.Advanced }

func anchorOf(heading string) string {
	return strings.NewReplacer("+", "", ",", "", " ", "-").Replace(heading)
}

// ownOptions returns the faults without the options that all faults have, and without their own name in the others.
func ownOptions(faults []entry) []entry {
	for i, e := range faults {
		faults[i].Options = nil
		for _, o := range e.Options {
			o.Name = strings.TrimPrefix(o.Name, e.Name+".")
			if !slices.ContainsFunc(nemesis.Common(), func(common options.Option) bool { return common.Name == o.Name }) {
				faults[i].Options = append(faults[i].Options, o)
			}
		}
	}
	return faults
}

// sharedRows has the heading under which the page first shows each row. Later sections link to that heading.
type sharedRows map[string]string

func (s sharedRows) options(heading string, all []options.Option) string {
	var rows [][]string
	for _, o := range all {
		rows = append(rows, []string{"`" + o.Name + "`", valuesOf(o), o.Default, meaningOf(o)})
	}
	return s.table(heading, rows, "Options", "option", "values", "default", "meaning")
}

func (s sharedRows) variants(e entry) string {
	var rows [][]string
	for _, a := range e.Args {
		rows = append(rows, []string{"`" + a.Name + "`", a.Doc})
	}
	return s.table(e.Name, rows, "Variants", "variant", "meaning")
}

// table returns a table of the rows that are new. It is followed by the names of the other rows, with links.
func (s sharedRows) table(heading string, rows [][]string, plural string, columns ...string) string {
	var newRows, owners []string
	shared := map[string][]string{}
	for _, cells := range rows {
		row := tableRow(cells...)
		owner, isRepeated := s[row]
		if !isRepeated {
			s[row] = heading
			newRows = append(newRows, row)
			continue
		}
		if shared[owner] == nil {
			owners = append(owners, owner)
		}
		shared[owner] = append(shared[owner], cells[0])
	}
	text := markdownTable(newRows, columns...)
	for _, owner := range owners {
		name := strings.TrimSuffix(owner, ", advanced")
		text += fmt.Sprintf("\n%s as for [%s](#%s): %s.\n", plural, name, anchorOf(owner), strings.Join(shared[owner], ", "))
	}
	return text
}

func valuesOf(o options.Option) string {
	switch {
	case len(o.Values) > 0:
		return strings.Join(slices.DeleteFunc(slices.Clone(o.Values), func(v string) bool { return v == "" }), ", ")
	case o.Min != "" && o.Max != "":
		return o.Min + " to " + o.Max
	case o.Min != "":
		return o.Min + " or more"
	}
	return string(o.Kind)
}

func meaningOf(o options.Option) string {
	text := strings.TrimSuffix(o.Doc, configSyntax)
	if len(o.Only) > 0 {
		text += " (only for " + strings.Join(o.Only, ", ") + ")"
	}
	if o.Since != "" {
		text += " (since version " + o.Since + ")"
	}
	return text
}
