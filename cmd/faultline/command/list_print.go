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
			case env.width() == 0 && (len(names) == 0 || entries[0].Guide == nil):
				return env.print(tableOf(entries))
			case len(names) == 0:
				return env.print(l.overview(entries))
			}
			return detailsOf(entries, env.width()).WriteText(env.Stdout, render.Screen{Width: env.width()})
		},
	}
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

// tableOf returns one line for each entry, variant and option, for programs such as grep.
func tableOf(entries []entry) render.Table {
	t := render.Table{Unbroken: true}
	add := func(name, text string) { t.Rows = append(t.Rows, render.Cells(name, text)) }
	for _, e := range entries {
		add(e.shown(), e.Doc)
		if len(e.Workloads) > 0 {
			add("", "  --workload "+strings.Join(e.Workloads, "|"))
		}
		if len(e.Versions) > 0 {
			add("", "  --version "+strings.Join(e.Versions, "|"))
		}
		for _, a := range e.Args {
			add("", "  "+e.Name+":"+a.Name+"  "+a.Doc)
		}
		for _, o := range e.Options {
			add("", "  "+optionUsage(o)+"  "+optionDoc(o))
		}
	}
	return t
}

// overview returns the entries without their variants and options.
func (l listing) overview(entries []entry) render.Document {
	var table, selfTests render.Table
	var hint string
	for _, e := range entries {
		row := render.Cells(e.shown(), e.Doc)
		if len(e.Workloads) > 0 {
			row[1].Notes = render.Cells("workloads: " + strings.Join(e.Workloads, ", "))
		}
		if e.SelfTest {
			selfTests.Rows = append(selfTests.Rows, row)
		} else {
			table.Rows = append(table.Rows, row)
		}
		if e.Guide != nil {
			hint = "Add a name to see an example and the usual causes: faultline list anomalies stale-read"
		} else if hint == "" && len(e.Options) > 0 {
			hint = "Add a name to see its options: faultline list " + l.name + " " + e.Name
		}
	}
	own := render.Section{Title: "These suites test faultline itself, and what its manual says:", Body: render.Document{selfTests}}
	return render.Document{table, own, render.Gap{}, render.Paragraph(hint)}
}

// detailsOf returns the entries with their versions, variants, options and guides.
func detailsOf(entries []entry, width int) (d render.Document) {
	const indent = "      "
	add := func(head, text string) {
		if text != "" {
			d = append(d, hanging(head, text))
		}
	}
	for _, e := range entries {
		add(e.shown()+"  ", e.Doc)
		if e.Guide != nil {
			d = append(d, guideOf(e.Guide))
		}
		add("  --workload ", strings.Join(e.Workloads, ", "))
		add("  --version ", strings.Join(e.Versions, ", "))
		for _, a := range e.Args {
			add("  ", e.Name+":"+a.Name)
			add(indent, a.Doc)
		}
		for _, o := range e.Options {
			usage := optionUsage(o)
			if len("  "+usage) >= width {
				usage = strings.ReplaceAll(usage, "|", "| ") // lines break at spaces
			}
			add("  ", usage)
			add(indent, optionDoc(o))
		}
	}
	return d
}

func optionUsage(o options.Option) string {
	values := string(o.Kind)
	if len(o.Values) > 0 {
		values = strings.Join(o.Values, "|")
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
