package search

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"hash/fnv"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/engine/findings"
	"github.com/faultline-dev/faultline/rundir"
)

const (
	// patternWords is how many words of a log line form its pattern. Later ones are mostly values.
	patternWords = 24
	// patternsMax limits the patterns of a hunt. Logs with more have random words, so that a new
	// pattern means nothing.
	patternsMax = 50_000
	// lineBytesMax is how much of a line is read, and lineRunesMax how much of it is shown.
	lineBytesMax, lineRunesMax = 4096, 300
	// linesShown is the number of log lines of a finding.
	linesShown = 5
)

// A logLine is a line with its time, which is zero if the log has no time stamps.
type logLine struct {
	findings.LogLine

	at time.Time
}

// logWords returns the words that a line has in common with others from the same statement.
func logWords(line string) (words []string) {
	const dates = " Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec Mon Tue Wed Thu Fri Sat Sun "
	separates := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	for word := range strings.FieldsFuncSeq(line, separates) {
		hexadecimal := strings.Trim(word, "abcdef") == ""
		if hexadecimal || strings.ContainsFunc(word, unicode.IsDigit) || strings.Contains(dates, " "+word+" ") {
			continue
		}
		if words = append(words, word); len(words) == patternWords {
			break
		}
	}
	return words
}

// firstLines returns the first line with each pattern in the logs of a run. It stops after more
// than patternsMax.
func firstLines(ctx context.Context, folder string) (map[uint32]logLine, error) {
	run, err := rundir.Open(folder)
	if err != nil {
		return nil, err
	}
	lines := map[uint32]logLine{}
	for _, name := range run.Logs() {
		file, err := run.Open(name)
		if err != nil {
			return nil, err
		}
		if err := errors.Join(readLines(ctx, file, name, lines), file.Close()); err != nil {
			return nil, err
		}
	}
	return lines, nil
}

// readLines adds the lines of a log whose patterns are new, or occur earlier than in other logs.
func readLines(ctx context.Context, log io.Reader, name string, lines map[uint32]logLine) error {
	in := bufio.NewReaderSize(log, lineBytesMax)
	for number, continued := 0, false; len(lines) <= patternsMax && ctx.Err() == nil; {
		text, more, err := in.ReadLine()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if !continued {
			number++
			l := parseLine(name, number, string(text))
			if old, seen := lines[l.Pattern]; l.Text != "" && (!seen || l.at.Before(old.at)) {
				lines[l.Pattern] = l
			}
		}
		continued = more
	}
	return ctx.Err()
}

// parseLine returns a line without a container's time stamp. Its Text is "" if it says nothing
// about the server: a line of faultline's supervisor, or the indented frame of a stack trace.
func parseLine(file string, number int, text string) logLine {
	l := logLine{LogLine: findings.LogLine{File: file, Number: number}}
	stamp, rest, _ := strings.Cut(text, " ")
	if at, err := time.Parse(time.RFC3339Nano, stamp); err == nil {
		l.at, text = at, rest
	}
	words := logWords(text)
	indented := strings.HasPrefix(text, "\t") || strings.HasPrefix(text, "  ")
	if len(words) == 0 || indented || strings.HasPrefix(text, "faultline: ") {
		return l
	}
	hash := fnv.New32a()
	_, _ = io.WriteString(hash, strings.Join(words, " "))
	l.Text, l.Pattern = text, hash.Sum32()
	return l
}

// A baseline has the patterns in the logs of all valid runs.
type baseline struct {
	runs     int
	patterns map[uint32]bool
}

// validLogs is the entry of the journal for the logs of a valid run.
type validLogs struct {
	Patterns []uint32 `json:"patterns,omitempty"` // those that no earlier one had
}

func (b *baseline) add(runs int, patterns []uint32) {
	if b.runs += runs; b.patterns == nil {
		b.patterns = map[uint32]bool{}
	}
	for _, p := range patterns {
		b.patterns[p] = true
	}
}

// usable reports whether the baseline has all patterns of at least one run.
func (b *baseline) usable() bool { return b.runs > 0 && len(b.patterns) <= patternsMax }

// annotate returns a finding with only those log lines whose patterns occur in no valid run.
func (b *baseline) annotate(f Finding) Finding {
	usual := func(l findings.LogLine) bool { return !b.usable() || b.patterns[l.Pattern] }
	f.LogLines, f.ValidRuns = slices.DeleteFunc(slices.Clone(f.LogLines), usual), b.runs
	return f
}

// LearnLogs adds the logs of a valid run to the baseline, if they can be read. It reports whether they had a new
// pattern. The caller must not hold c.
func (c *Core) LearnLogs(ctx context.Context, folder string) (novel bool, _ error) {
	lines, _ := firstLines(ctx, folder)
	c.Lock()
	defer c.Unlock()
	known := c.Record.baseline.patterns
	if len(lines) == 0 || len(known) > patternsMax {
		return false, nil
	}
	patterns := slices.DeleteFunc(slices.Sorted(maps.Keys(lines)), func(p uint32) bool { return known[p] })
	e := Entry{Logs: &validLogs{patterns}}
	return len(patterns) > 0, c.Add(e)
}

// unusualLines returns a few lines in the logs of a finding's best run whose patterns occur in no
// valid run. It prefers the line with which a server has failed, then patterns that the finding's other runs have
// too, then lines before the anomaly, then warnings, and then those nearest to the anomaly.
func (c *Core) unusualLines(ctx context.Context, f Finding) (shown []findings.LogLine) {
	if !c.Record.baseline.usable() {
		return nil
	}
	folder := filepath.Join(c.Journal.Dir, f.Best())
	own, _ := firstLines(ctx, folder) // a run without logs has no such lines
	maps.DeleteFunc(own, func(pattern uint32, _ logLine) bool { return c.Record.baseline.patterns[pattern] })
	lines := slices.Collect(maps.Values(own))
	recurs := map[uint32]int{}
	for _, run := range []string{findings.FirstRun, findings.SmallerRun, findings.RepeatedRun} {
		others, _ := firstLines(ctx, filepath.Join(c.Journal.Dir, f.Folder, run))
		for pattern := range others {
			recurs[pattern]++
		}
	}
	at := timeIn(f, folder)
	inOrder := func(a, b logLine) int {
		return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.File, b.File), cmp.Compare(a.Number, b.Number))
	}
	fatal := func(l logLine) bool { return f.Signature.Message != "" && Message(l.Text) == f.Signature.Message }
	slices.SortFunc(lines, func(a, b logLine) int {
		return cmp.Or(
			lists.TrueFirst(fatal(a), fatal(b)),
			cmp.Compare(recurs[b.Pattern], recurs[a.Pattern]),
			lists.TrueFirst(!a.at.After(at), !b.at.After(at)),
			lists.TrueFirst(a.warns(), b.warns()),
			cmp.Compare(at.Sub(a.at).Abs(), at.Sub(b.at).Abs()),
			inOrder(a, b),
		)
	})
	lines = lines[:min(linesShown, len(lines))]
	slices.SortFunc(lines, inOrder)
	for _, l := range lines {
		if text := []rune(l.Text); len(text) > lineRunesMax {
			l.Text = string(text[:lineRunesMax]) + "…"
		}
		shown = append(shown, l.LogLine)
	}
	return shown
}

// timeIn returns when the finding became provable in a run, or else when the run's operations ended.
func timeIn(f Finding, folder string) time.Time {
	run, err := rundir.Open(folder)
	if err != nil {
		return time.Time{}
	}
	t, _ := run.Test() // without it, all lines are equally near
	o, _ := occurrenceIn(f, folder)
	return t.Started.Add(cmp.Or(o.Example.Time, t.Time))
}

// warns reports whether a line has one of the usual levels above info.
func (l logLine) warns() bool {
	levels := []string{"warn", "warning", "error", "fatal", "panic", "critical", "severe"}
	return slices.ContainsFunc(logWords(l.Text), func(word string) bool {
		return slices.Contains(levels, strings.ToLower(word))
	})
}
