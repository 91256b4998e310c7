package tradeoff

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// Words in the cells of the summary.
const (
	notTested  = "not tested"
	noneFound  = "none"
	notChecked = "–"

	unpromisedMark    = "*"
	perConnectionMark = "†"
	inferredMark      = "‡"
)

// OverloadNote explains a table for which the machine was overloaded in some run.
const OverloadNote = "Times and available sides leave out the runs on an overloaded machine."

// The columns of the summary.
const (
	promiseColumn   = "promise"
	modelColumn     = "strongest model"
	staleColumn     = "stale reads"
	lostColumn      = "lost writes"
	anomaliesColumn = "anomalies"
	availableColumn = "available side"
	partialColumn   = "partial partition"
	runsColumn      = "runs"
)

// A Summary has one row for each configuration, from the safest to the least safe.
type Summary struct {
	// Header names the cells of a row.
	Header []string
	Rows   []Row
	// Notes explain the marks in the cells, and why something was not tested.
	Notes []string
}

// A Row is a configuration in a Summary.
type Row struct {
	chip
	Cells []render.Cell
}

// Summary returns what each configuration promises, and what its runs have shown. Workloads without consistency
// models, such as locks, get their anomalies instead.
func (p *Picture) Summary() Summary {
	s := Summary{Header: []string{anomaliesColumn, availableColumn}, Notes: p.notes()}
	switch {
	case p.hasReads():
		s.Header = []string{promiseColumn, modelColumn, staleColumn, lostColumn, availableColumn}
	case p.HasModels():
		s.Header = slices.Insert(s.Header, 0, modelColumn)
	}
	if slices.ContainsFunc(p.configs, func(c *profile) bool { return slices.ContainsFunc(c.Runs, Run.hasPartial) }) {
		s.Header = append(s.Header, partialColumn)
	}
	if p.hasSeveralRuns() {
		s.Header = append(s.Header, runsColumn)
	}
	for _, c := range p.configs {
		row := Row{chip: c.chip(c.worst.Page)}
		for _, column := range s.Header {
			row.Cells = append(row.Cells, p.cell(c, column))
		}
		s.Rows = append(s.Rows, row)
	}
	return s
}

func (p *Picture) hasSeveralRuns() bool {
	return slices.ContainsFunc(p.configs, func(c *profile) bool { return c.performed > 1 })
}

// HasModels reports whether the runs were checked against consistency models.
func (p *Picture) HasModels() bool {
	return slices.ContainsFunc(p.configs, p.hasModels)
}

func (p *Picture) hasModels(c *profile) bool { return len(p.standing(c).Claims) > 0 }

// hasReads reports whether the workload is one of those whose reads can be stale.
func (p *Picture) hasReads() bool {
	return slices.ContainsFunc(p.configs, func(c *profile) bool { return c.fresh.Checked() })
}

func (p *Picture) cell(c *profile, column string) render.Cell {
	var f render.Cell
	switch column {
	case promiseColumn:
		f = c.promiseFinding()
	case modelColumn:
		f = render.Cell{Text: c.modelWords(p.standing(c)), Link: p.witness(c).Section("ladder"), Tone: "strongest"}
	case staleColumn:
		f = c.staleFinding()
	case lostColumn:
		f = c.lostFinding()
	case anomaliesColumn:
		f = c.anomalyFinding()
	case partialColumn:
		f = c.partialFinding()
	case runsColumn:
		f = render.Cell{Text: phrase.Thousands(c.performed), Link: c.worst.Page}
	default:
		f = render.Cell{Text: c.available.class().String(), Link: c.worst.Section("time")}
	}
	if f.Text == notTested {
		f.Tone = "untested"
	}
	return f
}

func (c *profile) promiseFinding() render.Cell {
	g, r := c.promise()
	f := render.Cell{Text: cmp.Or(checker.Short(g.Model), notChecked), Link: r.Page}
	if g.Lossy {
		f.Text += ", lossy"
	}
	if g.Until != "" {
		f.Text += " until a " + checker.Short(g.Until)
	}
	if g.Scope == checker.PerConnection {
		f.Text += perConnectionMark
	}
	if g.Inferred {
		f.Text += inferredMark
	}
	if c.kept.Verdict == checker.Invalid {
		f.Text, f.Tone = f.Text+": broken", "lost"
	}
	return f
}

// modelWords returns the strongest models that held.
func (c *profile) modelWords(s verdict.Standing) string {
	var held []string
	for _, model := range s.Strongest {
		if c.unpromised(model) {
			model += unpromisedMark
		}
		held = append(held, model)
	}
	switch {
	case len(s.Claims) == 0:
		return notChecked
	case len(s.Untested) == 0:
		return cmp.Or(strings.Join(held, ", "), noneFound)
	case held == nil:
		return notTested
	}
	return "at least " + strings.Join(held, ", ")
}

// absence returns the words for a claim that the runs have not refuted.
func absence(c verdict.Claim) string {
	switch {
	case !c.Checked():
		return notChecked
	case c.Verdict == checker.Valid:
		return noneFound
	}
	return notTested
}

func (c *profile) staleFinding() render.Cell {
	if c.stale == 0 {
		return render.Cell{Text: absence(c.fresh), Link: c.worst.Section("ladder")}
	}
	r := slices.MaxFunc(c.Runs, func(a, b Run) int { return a.staleReads() - b.staleReads() })
	f := render.Cell{Text: phrase.Thousands(c.stale), Link: r.staleWitness(), Tone: "stale"}
	if c.stalest > 0 {
		f.Notes = render.Cells("up to " + Duration(c.stalest) + " old")
	}
	return f
}

func (c *profile) lostFinding() render.Cell {
	if c.lost == 0 {
		return render.Cell{Text: absence(c.durable), Link: c.worst.Section("ladder")}
	}
	r := slices.MaxFunc(c.Runs, func(a, b Run) int { return a.lostWrites() - b.lostWrites() })
	return render.Cell{Text: phrase.Thousands(c.lost), Link: r.lostWitness(), Tone: "lost"}
}

// WorstDamage returns each count of damage from the run that had the most.
func WorstDamage(runs []Run) map[string]int {
	counts := map[string]int{}
	for _, r := range runs {
		for name, n := range r.DamageCounts() {
			counts[name] = max(counts[name], n)
		}
	}
	return counts
}

// anomalyFinding names the worst kind of anomaly in the runs.
func (c *profile) anomalyFinding() render.Cell {
	counts := WorstDamage(c.Runs)
	if c.clean.Verdict != checker.Invalid || len(counts) == 0 {
		return render.Cell{Text: absence(c.clean), Link: c.worst.Page}
	}
	worst := slices.MinFunc(slices.Collect(maps.Keys(counts)), anomaly.Compare)
	r := slices.MaxFunc(c.Runs, func(a, b Run) int { return a.DamageCounts()[worst] - b.DamageCounts()[worst] })
	text := checker.Short(worst) + " × " + phrase.Thousands(counts[worst])
	if len(counts) > 1 {
		text += ", and " + phrase.Plural(len(counts)-1, "other kind")
	}
	return render.Cell{Text: text, Link: r.DamageWitness(worst), Tone: "lost"}
}

// because returns a sentence that says why something was not tested. It returns "" for an overloaded machine,
// which has one note for all configurations.
func because(what, why string) string {
	if why == "" || why == verdict.Overloaded {
		return ""
	}
	return fmt.Sprintf("%s not tested, because %s.", phrase.Capital(what), strings.TrimSuffix(why, "."))
}

// remarks returns the sentences that explain a configuration's row.
func (p *Picture) remarks(c *profile) []string {
	var reasons Remarks // about the columns that were not tested
	s := p.standing(c)
	if len(s.Untested) > 0 {
		reasons.Add(modelColumn, s.Claims[s.Untested[0]].Why)
	}
	if p.hasReads() {
		reasons.Add(promiseColumn, c.kept.Why)
		reasons.Add(staleColumn, c.fresh.Why)
		reasons.Add(lostColumn, c.durable.Why)
	} else {
		reasons.Add(anomaliesColumn, c.clean.Why)
	}
	var all []string
	for _, why := range reasons.sentences {
		all = append(all, because(phrase.List(reasons.about[why]), why))
	}
	if s.UnpromisedLinearizable {
		all = append(all, "No run violated linearizability, but the system does not promise it.")
	}
	if p.hasReads() && p.tier(c) == otherAnomalies {
		all = append(all, "Found "+c.anomalyFinding().Text+".")
	}
	all = append(all, c.available.remark(), c.unreadRemark())
	return slices.DeleteFunc(all, func(remark string) bool { return remark == "" })
}

// unreadRemark says if the cells about partitions leave out some of the runs, and is "" otherwise.
func (c *profile) unreadRemark() string {
	read := 0
	for _, r := range c.calm {
		if r.Timeline != nil {
			read++
		}
	}
	if read == 0 || read == len(c.calm) {
		return ""
	}
	return fmt.Sprintf("The cells about partitions come from the histories of %d of the %d runs.", read, c.performed)
}

// notes returns Summary.Notes.
func (p *Picture) notes() []string {
	var said Remarks
	var runs []Run
	for _, c := range p.configs {
		for _, remark := range p.remarks(c) {
			said.Add(c.Name, remark)
		}
		runs = append(runs, c.Runs...)
	}
	return slices.Concat(p.footnotes(), said.Notes(len(p.configs)), Releases(runs))
}

// Remarks collects sentences about the rows or the columns of a table.
type Remarks struct {
	sentences []string
	about     map[string][]string
}

// Add adds a sentence about the row or the column with the given name.
func (r *Remarks) Add(name, sentence string) {
	if r.about == nil {
		r.about = map[string][]string{}
	}
	if r.about[sentence] == nil {
		r.sentences = append(r.sentences, sentence)
	}
	r.about[sentence] = append(r.about[sentence], name)
}

// Notes returns each sentence once. It begins with the names of its rows, unless it is about all rows.
func (r *Remarks) Notes(rows int) (notes []string) {
	for _, sentence := range r.sentences {
		if len(r.about[sentence]) < rows {
			sentence = Names(r.about[sentence]) + ": " + sentence
		}
		notes = append(notes, sentence)
	}
	return notes
}

// Releases returns a note that names the systems of some runs with their versions. It returns nil if they have
// none, like the bundled stores.
func Releases(runs []Run) []string {
	all := map[string]bool{}
	for _, r := range runs {
		for version := range strings.SplitSeq(r.Version, ",") {
			system := r.System
			if part, own, isOfPart := strings.Cut(version, "="); isOfPart { // as in redis=8.8.0
				system, version = part, own
			}
			if version != "" {
				all[checker.Short(system+" "+version)] = true
			}
		}
	}
	if len(all) == 0 {
		return nil
	}
	return []string{"Tested with " + phrase.List(slices.Sorted(maps.Keys(all))) + "."}
}

// footnotes explains the marks that the summary uses.
func (p *Picture) footnotes() (notes []string) {
	var unpromised, perConnection, inferred bool
	for _, c := range p.configs {
		g, _ := c.promise()
		perConnection = perConnection || g.Scope == checker.PerConnection && g.Model != consistency.None
		inferred = inferred || g.Inferred
		unpromised = unpromised || slices.ContainsFunc(p.standing(c).Strongest, c.unpromised)
	}
	if p.hasSeveralRuns() {
		notes = append(notes, "Each count is that of the one run that had the most.")
	}
	if slices.ContainsFunc(p.configs, func(c *profile) bool { return len(c.calm) < c.performed }) {
		notes = append(notes, OverloadNote)
	}
	if unpromised {
		notes = append(notes, unpromisedMark+" No run violated this model, but the system does not promise it.")
	}
	if perConnection {
		notes = append(notes,
			perConnectionMark+" Promised only for each session: a client that opens a new session may see less.")
	}
	if inferred {
		notes = append(notes, inferredMark+" Our inference: the system's documentation does not name this model.")
	}
	return notes
}

// Document returns the summary with its notes. The heading names the first column. Text has no room for the details
// of the cells, and for the outages and latencies.
func (p *Picture) Document(heading string) render.Document {
	s := p.Summary()
	narrow := render.Table{Head: append([]string{heading}, s.Header...)}
	wide := render.Table{Head: slices.Concat(narrow.Head, []string{"longest outage", p.latencyName()})}
	for i, c := range p.configs {
		brief, whole := []string{c.Name}, []string{c.Name}
		for _, cell := range s.Rows[i].Cells {
			brief, whole = append(brief, cell.Text), append(whole, withNotes(cell))
		}
		narrow.Rows = append(narrow.Rows, render.Cells(brief...))
		wide.Rows = append(wide.Rows, render.Cells(append(whole, c.outageText(), c.latency.String())...))
	}
	return render.Document{render.Wide{Block: wide, Narrow: narrow}, render.Gap{}, Paragraphs(s.Notes), render.Gap{}}
}

func withNotes(cell render.Cell) string {
	texts := []string{cell.Text}
	for _, note := range cell.Notes {
		texts = append(texts, note.Text)
	}
	return strings.Join(texts, ", ")
}

// Paragraphs returns a paragraph for each note.
func Paragraphs(notes []string) (d render.Document) {
	for _, note := range notes {
		d = append(d, render.Paragraph(note))
	}
	return d
}
