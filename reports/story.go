package reports

import (
	"fmt"
	"iter"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/history/actors"
	"github.com/faultline-dev/faultline/reports/internal/course"
	"github.com/faultline-dev/faultline/reports/internal/story"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/rundir/experiments"
)

// Story returns the story of one of the run's anomalies: a line for each event, with its number,
// its time and the place of its evidence. It returns nil if the run does not show when or where
// the anomaly happened.
func Story(s Source, a rundir.Anomaly) []string {
	told := tell(s, a, nil, s.experiments())
	if told == nil {
		return nil
	}
	var lines []string
	for _, e := range told.Events {
		var sources []string
		for _, f := range e.Facts {
			sources = append(sources, f.Source)
		}
		lines = append(lines, plain.Clean(eventHead(told, e)+e.Text()+" ["+strings.Join(sources, "; ")+"]"))
	}
	return lines
}

// eventHead returns the number and the time of an event, with the same width for all events.
func eventHead(s *story.Story, e story.Event) string {
	last := s.Events[len(s.Events)-1]
	return fmt.Sprintf("%d. %*s  ", e.No, len(clock(last.Facts[0].At)), clock(e.Facts[0].At))
}

// tell returns the story of an anomaly, or nil. peers are the courses of all anomalies of its kind, and may be nil.
func tell(s Source, a rundir.Anomaly, peers []course.Course, found experiments.Summary) *story.Story {
	if len(a.Commands) > 0 || s.History == nil { // the commands are the whole story
		return nil
	}
	in := anomalyInput(s, a)
	s.Results.Locate(s.History)
	in.Peers, in.HasOneNode = peers, onlyNode(s.Results.Violations()[s.Results.DamageName(a)].Nodes) != ""
	if found.Anomaly == a.Name && !s.isShrunkSimulation() {
		in.Experiments = found
	}
	return story.Tell(in)
}

// isShrunkSimulation reports whether shrinking has left only the faults that this very run needs. The experiments
// had other seeds and faults, so a kind that they could spare may still be needed here.
func (s *Source) isShrunkSimulation() bool {
	_, err := os.Stat(filepath.Join(s.Dir, experiments.ScriptFile))
	return s.Dir != "" && err == nil
}

// anomalyInput returns what a run has recorded, with the course of an anomaly in words.
func anomalyInput(s Source, a rundir.Anomaly) story.Input {
	c := course.Of(s.History, a.Anomaly)
	in := witnessInput(s, courseWitness(s.Results.Names(), s.History, a, c))
	in.Anomaly, in.Course = a.Anomaly, c
	return in
}

// witnessInput returns what a run has recorded, with the operations of a witness in words.
func witnessInput(s Source, w witness) story.Input {
	in := storyInput(s, w.who)
	in.Anomaly, in.Versions = w.anomaly.Anomaly, strings.HasPrefix(w.anomaly.Name, "version-")
	for _, o := range w.spans {
		in.Witness = append(in.Witness, story.Op{
			Operation: o.Operation, Asked: w.asked(o.Operation), Came: outcomeWords(o.Operation),
			Name: o.name, Client: w.who.Number(o.Process), Culprit: o.culprit, Held: o.held,
		})
	}
	return in
}

// storyInput returns what a run has recorded, without an anomaly.
func storyInput(s Source, who actors.Names) story.Input {
	formats := logFormats()
	in := story.Input{
		History: s.History, Raw: raw, ClientName: who.Numbered,
		WallTime: func(line string) (time.Time, bool) { return logTime(formats, line) },
	}
	if s.Test != nil {
		in.Test = *s.Test
	}
	if s.Dir != "" {
		folder := &rundir.Folder{Path: s.Dir}
		in.Plan, _ = folder.Plan() // without it, faults have no triggers
		in.Logs = allLines(folder)
	}
	return in
}

// allLines returns the lines of all logs of a run. It returns nil if the logs are too long to be
// read completely, since a part of them would show wrong roles.
func allLines(folder *rundir.Folder) iter.Seq[story.Line] {
	names := folder.Logs()
	if logBytes(folder, names) > maxLogBytes {
		return nil
	}
	return func(yield func(story.Line) bool) {
		more := true
		for _, name := range names {
			f, err := folder.Open(name)
			if err != nil {
				continue
			}
			line := story.Line{Node: path.Base(path.Dir(name)), File: name}
			readLog(f, maxLogBytes, func(text []byte) {
				line.No, line.Text = line.No+1, text
				more = more && yield(line)
			})
			_ = f.Close() // opened only for reading, so errors do not matter
		}
	}
}

func logBytes(folder *rundir.Folder, names []string) (sum int64) {
	for _, name := range names {
		f, err := folder.Open(name)
		if err != nil {
			continue
		}
		if info, err := f.Stat(); err == nil {
			sum += info.Size()
		}
		_ = f.Close() // opened only for reading, so errors do not matter
	}
	return sum
}

// pageStory is the story on the page.
type pageStory struct {
	story.Picture
	Events []pageEvent
	// OtherFaults lists the faults without a number, or is "".
	OtherFaults string
	// Spared is set if the story omits what experiments have found unnecessary.
	Spared bool
}

// StoryFirst reports whether the story stands above the rows that answer the verdict. If the anomaly is documented or a
// known bug, those rows have its cause, so they come first.
func (p *page) StoryFirst() bool {
	return p.Story != nil && p.account.lead.Class != anomaly.Documented && causeWords(p.R) == ""
}

type pageEvent struct {
	No         int
	Kind       story.Kind
	Time, Text string
	Wrong      bool
	Evidence   []fact
}

// newPageStory returns nil if s is nil.
func newPageStory(s *story.Story) *pageStory {
	if s == nil {
		return nil
	}
	p := &pageStory{Picture: s.Picture(), Spared: s.Spared, OtherFaults: render.JoinUnits(s.OtherFaults())}
	for _, e := range s.Events {
		first := e.Facts[0]
		x := pageEvent{No: e.No, Kind: first.Kind, Time: clock(first.At), Text: render.JoinUnits(e.Text()), Wrong: first.Wrong}
		for _, f := range e.Facts {
			var lines []string
			for _, line := range f.Evidence {
				lines = append(lines, logText(strings.TrimSpace(line)))
			}
			x.Evidence = append(x.Evidence, fact{f.Source, strings.Join(lines, "\n")})
		}
		p.Events = append(p.Events, x)
	}
	return p
}
