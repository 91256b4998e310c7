package reports

import (
	"bufio"
	"cmp"
	_ "embed" // the page's template, style and script
	"errors"
	"fmt"
	"html/template"
	"io"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/reports/internal/reach"
	"github.com/faultline-dev/faultline/reports/lone"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/sequence"
	"github.com/faultline-dev/faultline/reports/verdict"
)

//go:embed assets/index.html.tmpl
var indexTemplate string

//go:embed assets/workload.html.tmpl
var workloadTemplate string

//go:embed assets/style.css
var indexStyle string

//go:embed assets/story.html.tmpl
var storyTemplate string

//go:embed assets/account.html.tmpl
var accountTemplate string

//go:embed assets/story.css
var storyStyle string

//go:embed assets/viewer.js
var indexScript string

// Style returns the style sheet of the reports, for other pages with the same appearance.
func Style() string { return indexStyle }

const (
	pageAnomalies = 10   // maximum number of anomalies described in full
	pageMore      = 300  // maximum number of anomalies on the page
	pageRaw       = 4000 // maximum number of characters shown of an event
)

// page contains the data for the template of index.html.
type page struct {
	Title, Class, Word, Lead   string
	Headline, Details          string
	Style                      template.CSS
	Script                     template.JS
	R                          rundir.Results // of the whole run
	Facts, Asked               factList
	Settings, FaultDocs, Paths []fact
	Labels                     []string // the classes of the anomalies
	Said                       said
	Porcupine                  *pagePorcupine // nil if Porcupine has no result
	Client                     []string
	Notable                    []notableLog
	Story                      *pageStory
	Rows                       []workloadRow
	Workloads                  []*pageWorkload
	Faults, Rounds             render.Document
	Foreign                    bool // the history is from another tool
	Clocks                     *clocks
	Described                  []pageNode
	NodesError                 string
	Files                      []string
	SpaceTime, Requests        template.HTML
	Crash                      *rundir.CrashState
	SpaceTimeLeft              string
	Reach                      *reach.Figure
	Footer                     string
	SuitePage                  string        // the address of the page of the run's suite, or ""
	LoneScript                 template.HTML // removes that link if the page is sent alone
	Consequences               []consequence

	report

	colors map[string]int
}

type fact struct{ Name, Value string }

// A factList takes only facts that have a value.
type factList []fact

func (l *factList) add(name, value string) {
	if value != "" {
		*l = append(*l, fact{name, value})
	}
}

type pageIncident struct {
	Title, Context, MoreText string
	Witnesses                []*pageAnomaly
	More                     []*pageAnomaly
}

type pageAnomaly struct {
	ID                       string
	Name, Key, Explain, When string
	Nodes                    string
	Drawing                  *drawing // nil if Cycle is set
	Cycle                    *cycle
	Ops                      []opRow
	Named                    []eventLink // operations that the text mentions but the drawing does not contain
	Versions                 bool
	Open                     bool // initially expanded; true for the first anomaly of each kind
	Left                     string
	Logs                     []logLine
	Raw                      []string
	Commands                 []string // see checker.Anomaly
	Porcupine                string   // the anchor of Porcupine's drawing, or ""
	Clients                  int      // the number of clients, among which the processes of Raw are divided

	anomaly checker.Anomaly
	at      time.Duration // when it has shown, or 0
}

type opRow struct {
	Event                                                eventLink
	Process, Node, Asked, Came, Error, From, To, Version string
	Culprit                                              bool
}

type strip struct {
	Name  string
	Color int
	Bands []chartBand
}

type nodeCharts struct {
	Node, Text    string
	Latency, Rate chart
}

// WriteHTML writes the report as a self-contained HTML page. For a history from another tool, s
// needs only History and Results, with the file's name in Results.Run.
func WriteHTML(w io.Writer, s Source) error { return guard(func() error { return writeHTML(w, s) }) }

func writeHTML(w io.Writer, s Source) error {
	p, t := newPage(s), pageTemplate()
	if s.Test != nil && s.Test.Suite != "" && s.Dir != "" {
		p.SuitePage, p.LoneScript = "../"+url.PathEscape(s.Test.Suite)+"/"+rundir.IndexFile, lone.Script(s.Dir)
	}
	out := bufio.NewWriterSize(w, 1<<16)
	if err := t.ExecuteTemplate(out, "head", p); err != nil {
		return err
	}
	if err := writeColumns(out, p.WithOps()); err != nil {
		return err
	}
	return errors.Join(t.ExecuteTemplate(out, "tail", p), out.Flush())
}

// pageTemplate is parsed once, since that takes longer than filling in the page of a small history.
var pageTemplate = sync.OnceValue(func() *template.Template { //nolint:gochecknoglobals // never changes
	return template.Must(template.New("index").Parse(indexTemplate + workloadTemplate + storyTemplate + accountTemplate + reach.Template))
})

func newPage(s Source) *page {
	x := newReport(s)
	a, r := x.account, x.whole.r
	p := &page{
		report: x, R: r, Class: r.Verdict.String(), Word: r.Verdict.String(),
		Style: template.CSS(indexStyle + storyStyle), Script: template.JS(indexScript), //nolint:gosec // our own files
		colors: faultColors(r.Faults), Rows: workloadRows(r), Files: fileNames(s.Dir), Footer: footer(s),
		Labels: verdict.Labels(r), Story: newPageStory(a.story), Consequences: a.consequences,
	}
	for position := range x.workloads {
		p.Workloads = append(p.Workloads, newPageWorkload(x, position, p.colors))
	}
	first, details := Headline(r)
	if r.Verdict == checker.Valid {
		details = join(details, verifiedWords(r))
	}
	p.Headline, p.Details = render.JoinUnits(first), render.JoinUnits(details)
	if r.Error != "" {
		p.Class, p.Word = "unknown", "error"
	}
	p.Title = fmt.Sprintf("%s: %s %s, %s", p.Word, subject(r), r.Workload, cmp.Or(strings.Join(r.RequestedFaults(), " + "), "no faults"))
	if p.Foreign = fromFile(r); p.Foreign {
		p.Title = p.Word + ": " + cmp.Or(r.Run, subject(r))
	}
	p.porcupine()
	p.say(join(first, details))
	p.facts()
	p.cluster()
	return p
}

// said has the statements of a page, by their place.
type said struct {
	// Findings and Answer stand beside the story. More is folded if there is one.
	Findings, Answer, More template.HTML
}

// say gives each statement its place below the headline.
func (p *page) say(headline string) {
	// The lead, the list of consequences and the row of facts show these kinds.
	_, all := p.statements().Beside(headline).Split(render.Explanation, render.Consequences, render.Work, render.Settings)
	if len(p.R.Anomalies) > 0 {
		p.Lead = pageSentence(p.account.explanation())
	}
	for i, s := range all {
		if s.Kind == render.Porcupine && p.Porcupine != nil && p.Porcupine.Drawings != nil {
			all[i].Evidence = []render.Source{{Name: "Porcupine's drawing", Address: "#" + p.Porcupine.Drawings[0].ID}}
		}
	}
	shared, all := all.Split(render.InCommon)
	more, answer := all.Details()
	p.Said.Findings = render.Document{shared, experimentsSection(p.account.experiments)}.HTML()
	p.Said.Answer, p.Said.More = render.Document{answer}.HTML(), render.Document{more}.HTML()
}

// cluster adds the sections about the nodes and the faults, as the first workload has recorded them.
func (p *page) cluster() {
	first := p.Workloads[0]
	s, r := first.src, first.R
	p.Paths = pathFacts(r)
	p.Crash = r.CrashState
	p.Rounds = roundsOnPage(r)
	p.Requests = sequence.HTML(shownExchanges(r))
	p.describeNodes(s.Dir)
	if p.R.Verdict != checker.Valid {
		p.Notable = notableLogs(s.Dir, r.Started)
	}
	p.Faults = unfolding(faultTable(r))
	p.SpaceTime, p.SpaceTimeLeft = spaceTime(s)
	if first.HasOps {
		s.Results.Outages = p.R.Outages // the longest outage may be that of another workload
		p.Reach = reachFigure(s)
		p.Clocks = newClocks(s.History, r.Faults, first.length, p.colors)
	}
}

// fileNames returns the files and folders that support the verdict of a run. The page does not link them, since it
// may be sent alone.
func fileNames(dir string) []string {
	if dir == "" {
		return nil
	}
	return (&rundir.Folder{Path: dir}).Files()
}

// pageSentence formats a checker's explanation for the page.
func pageSentence(s string) string { return render.JoinUnits(upper(s)) }

func footer(s Source) string {
	f := "Written by faultline"
	if s.Test != nil && s.Test.Faultline.Version != "" {
		f += " " + s.Test.Faultline.Version
	}
	if !s.Results.Started.IsZero() {
		f += "; the run started at " + s.Results.Started.UTC().Format("2006-01-02 15:04:05 UTC")
	}
	return f + "."
}
