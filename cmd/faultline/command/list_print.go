package command

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// A listing is a subcommand of `list` that prints entries.
type listing struct {
	name, noun, short string
	entries           func() []entry
	// details says what the overview leaves out, and example is a name with which to see that. Both may be "".
	details, example string
}

func (l listing) command(env *Env, asJSON *bool) *cobra.Command {
	return &cobra.Command{
		Use: l.name + " [NAME…]", Short: l.short, Example: "  faultline list " + l.name,
		ValidArgsFunction: completeEntries(l.entries),
		RunE: func(_ *cobra.Command, names []string) error {
			entries, err := l.choose(names)
			switch {
			case err != nil:
				return err
			case *asJSON:
				return printJSON(env.Stdout, entries)
			case len(names) > 0, env.width() == 0 && l.fillsPipes():
				return detailsOf(entries, env.width()).WriteText(env.Stdout, render.Screen{Width: env.width()})
			}
			err = env.print(overviewOf(entries, env.width()))
			if l.details != "" {
				hint := fmt.Sprintf("Add a name to see %s: faultline list %s %s", l.details, l.name, l.example)
				hang(env.Stderr, "", hint, env.width()) // so that a pipe gets only the list
			}
			return err
		},
	}
}

// fillsPipes reports whether a pipe gets all variants and options even without a name, so that grep can search them.
func (l listing) fillsPipes() bool {
	return l.name == "workloads" || l.name == "faults" || l.name == "options"
}

// choose returns the entries with these names, or all entries if there are no names.
func (l listing) choose(names []string) ([]entry, error) {
	all := l.entries()
	if len(names) == 0 {
		return all, nil
	}
	var chosen []entry
	for _, name := range names {
		i := slices.IndexFunc(all, func(e entry) bool { return e.Name == name || e.shown() == name })
		if i < 0 {
			return nil, exit.Usagef("%w", options.Unknown(l.noun, name, namesOf(all)))
		}
		chosen = append(chosen, all[i])
	}
	return chosen, nil
}

func namesOf(entries []entry) (names []string) {
	for _, e := range entries {
		names = append(names, e.shown())
	}
	return names
}

// overviewOf returns a row for each entry, without its variants and options.
func overviewOf(entries []entry, width int) render.Document {
	table, selfTests := render.Table{Unbroken: width == 0}, render.Table{Unbroken: width == 0}
	for _, e := range entries {
		if row := render.Cells(e.shown(), e.Doc); e.SelfTest {
			selfTests.Rows = append(selfTests.Rows, row)
		} else {
			table.Rows = append(table.Rows, row)
		}
	}
	own := render.Section{Title: "These suites test faultline itself, and what its manual says:", Body: render.Document{selfTests}}
	return render.Document{table, own}
}

// detailsOf returns the entries with their versions, variants, options and guides.
func detailsOf(entries []entry, width int) (d render.Document) {
	separator := ", " // lines break at spaces
	if width == 0 {
		separator = "|"
	}
	addFlag := func(flag string, values []string) {
		if len(values) > 0 {
			d = append(d, hanging("  "+flag+" ", strings.Join(values, separator)))
		}
	}
	for _, e := range entries {
		d = append(d, hanging(e.shown()+"  ", e.Doc))
		if e.Guide != nil {
			d = append(d, guideOf(e.Guide))
		}
		addFlag("--workload", e.Workloads)
		addFlag("--version", e.Versions)
		for _, a := range e.Args {
			d = append(d, described(e.Name+":"+a.Name, a.Doc, width))
		}
		var advanced render.Document
		for _, o := range e.Options {
			if lines := described(optionUsage(o), optionDoc(o), width); o.Advanced {
				advanced = append(advanced, lines)
			} else {
				d = append(d, lines)
			}
		}
		if advanced != nil {
			d = append(d, render.Gap{}, hanging("  ", "Advanced options, mainly for hunts and the bundled suites:"), advanced, render.Gap{})
		}
	}
	return d
}

// described returns a usage with its description below. A width of 0 gives one line, for programs such as grep.
func described(usage, doc string, width int) render.Block {
	if width == 0 {
		return hanging("  "+usage+"  ", doc)
	}
	if len("  "+usage) >= width {
		usage = strings.ReplaceAll(usage, "|", "| ") // lines break at spaces
	}
	return render.Document{hanging("  ", usage), hanging("      ", doc)}
}

func optionUsage(o options.Option) string {
	values := string(o.Kind)
	if len(o.Values) > 0 {
		values = strings.Trim(strings.Join(o.Values, "|"), "|") // an empty value only means "not set"
	}
	return "--opt " + o.Name + "=" + values
}

func optionDoc(o options.Option) string {
	if o.Default == "" {
		return o.Doc
	}
	return o.Doc + " (default " + o.Default + ")"
}

func hanging(head, text string) render.Block {
	return render.Hanging{Head: head, Paragraph: render.Paragraph(text)}
}

// hang prints text after head, and indents its further lines as far. A width of 0 gives one line.
func hang(w io.Writer, head, text string, width int) {
	fmt.Fprint(w, render.Document{hanging(head, text)}.Text(render.Screen{Width: width}))
}
