// Package recorded checks run folders and history files, and collects their results for a
// comparison. It implements `faultline check` and `faultline compare`.
package recorded

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/auto"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/zstd"
	"github.com/faultline-dev/faultline/internal/run/judge"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/drawings"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// Options configure Check. All fields are optional.
type Options struct {
	// Options contains the limits, and the settings for checking operations without a workload.
	// Timeout applies to reading the history, and again to each checker. So does Memory, for a plain
	// history file. If Format is empty, it is detected automatically.
	auto.Options

	// TimeUnit and Order are those of history.LoadOptions.
	TimeUnit time.Duration
	Order    string
	// Names says what the fields, operations and outcomes of a plain history file mean.
	Names history.Names
	// InFolder says that the path stands for the folder of Jepsen or Maelstrom that it is in. Results
	// that the history lacks are then taken from the history.txt beside it.
	InFolder bool
	// Join lists more files, which form one history together with the checked path.
	Join []string
	// Stdin is read for the path "-". Timeout does not apply to it.
	Stdin io.Reader

	// OperationsOnly treats a run like a plain history file: its workload, faults and logs are ignored.
	// If the only other setting is a weaker Level that the run's workload has, the whole run is checked at it.
	OperationsOnly bool
	// Client is the command of a program with its own workload, whose model or function then judges the history.
	Client string
	// Weaker also checks weaker consistency models; see Checked.Weaker.
	Weaker bool
	// SecondOpinion lets Porcupine check the history too, which can take a few seconds. SecondOpinionOnRuns
	// does so only for a run.
	SecondOpinion, SecondOpinionOnRuns bool
	// Loaded is called after a plain history file was read into memory.
	Loaded func()
	// Starting is called before each stage, with the maximum number of checkers in that stage.
	Starting func(checkers int)

	verbatim *history.Verbatim // set for the model of Client
}

// Checked is a history with the result of checking it.
type Checked struct {
	Path    string
	Model   string // name of the model or, for a run, of the workload
	History *history.History
	Result  checker.Result
	// Weaker tells which weaker consistency models or isolation levels hold. It may be nil.
	Weaker *checker.Result
	// Run contains the results of all checkers. It is nil for a plain history file.
	Run *rundir.Results
	// Workloads is set for a run with several workloads, which has no History and no Weaker of its own.
	Workloads []Checked

	test     *rundir.Test // of a run
	dir      string
	opinion  *rundir.SecondOpinion // of a plain history file
	drawable *drawings.Drawable
}

// runCheckers is an upper bound for the number of checkers of a run.
const runCheckers = 16

// Check checks the run folder or history file at path. For a run, lab must contain its workload.
// Check writes no files.
func Check(ctx context.Context, lab faultline.Lab, path string, o Options) (Checked, error) {
	c := Checked{Path: path}
	folder, err := o.open(path, o.deadline())
	if err != nil {
		return c, err
	}
	if o.Starting == nil {
		o.Starting = func(int) {}
	}
	if o.Client != "" {
		err = c.checkWithClient(ctx, lab, folder, o)
		return c, err
	}
	if level, whole := runLevel(lab, folder, &o); whole {
		err = c.checkRun(ctx, lab, folder, o, level)
		return c, err
	}
	o.AllLevels = o.AllLevels || o.Weaker
	if err = c.checkOperations(ctx, folder, o); err == nil {
		c.checkWeaker(ctx, &c.Result, o)
	}
	return c, err
}

// checkWeaker checks the weaker models, if the options ask for it. known is the result on the operations, or nil.
func (c *Checked) checkWeaker(ctx context.Context, known *checker.Result, o Options) {
	if o.Weaker {
		o.Starting(1)
		c.Weaker = auto.Weaker(ctx, c.History, c.Model, known, o.Options)
	}
}

// runLevel reports whether the folder is checked as a run, and at which level; "" is the run's own.
// For a run whose operations are checked alone, it sets the number of clients.
func runLevel(lab faultline.Lab, folder *rundir.Folder, o *Options) (level string, whole bool) {
	if folder.Path == "" || len(o.Join) > 0 {
		return "", false
	}
	t, err := folder.Test()
	if err != nil || !o.OperationsOnly {
		return "", !o.OperationsOnly
	}
	plain := o.Model.Name == "" && cmp.Or(o.Format, "auto") == "auto" && o.Initial == "" &&
		len(o.Ignore)+len(o.IgnoreOps)+len(o.Replies)+o.Clients == 0 && o.Names.IsZero()
	o.Clients = cmp.Or(o.Clients, max(0, t.Concurrency))
	g, err := consistency.ParseLevel(o.Level)
	promised := strings.EqualFold(o.Level, consistency.Promised)
	if slices.ContainsFunc(lab.Workloads, func(w workloads.Workload) bool { return w.Name == t.Workload && w.Data != "" }) {
		return o.Level, plain && (promised || err == nil && (g.Weak() || g.Until != "" || t.Model == consistency.Cache))
	}
	if t.Promise.Lock != "" && promised {
		return o.Level, plain
	}
	return "", plain && promised && cmp.Or(t.Options["level"], consistency.Promised) == consistency.Promised
}

// deadline returns the time by which a history must have been read if that begins now, or zero for no limit.
func (o Options) deadline() time.Time {
	if o.Timeout <= 0 {
		return time.Time{}
	}
	return time.Now().Add(o.Timeout)
}

// open opens a run or a history file. For standard input, it returns a folder without a history.
func (o Options) open(path string, deadline time.Time) (*rundir.Folder, error) {
	if path == "-" && o.Stdin != nil {
		return &rundir.Folder{Deadline: deadline}, nil
	}
	folder, err := rundir.Open(path)
	if err == nil {
		folder.Deadline = deadline
	}
	return folder, err
}

// load reads the history of a folder, and the files to join with it.
func (o Options) load(first *rundir.Folder) (*history.History, error) {
	if first.Path != "" && len(o.Join) == 0 && o.Format == "" && o.Order == "" && o.TimeUnit == 0 && o.Names.IsZero() {
		if _, err := first.Test(); err == nil { // faultline wrote this history, so any deviation is damage
			return first.History()
		}
	}
	folders := []*rundir.Folder{first}
	for _, path := range o.Join {
		folder, err := o.open(path, first.Deadline)
		if err != nil {
			return nil, err
		}
		folders = append(folders, folder)
	}
	inputs := make([]history.Input, len(folders))
	for i, folder := range folders {
		if inputs[i] = (history.Input{Name: nameOf(folder), Reader: o.Stdin}); folder.HistoryPath() == "" {
			continue
		}
		file, err := folder.OpenHistory()
		if err != nil {
			return nil, err
		}
		defer file.Close() //nolint:gocritic // all files are read together
		inputs[i].Reader = file
	}
	return history.Load(history.LoadOptions{
		Format: o.Format, TimeUnit: o.TimeUnit, Order: o.Order, Names: o.Names, Memory: o.Memory, Zstd: zstd.Open,
		Verbatim: o.verbatim,
	}, inputs...)
}

// needsEnd reports whether faultline has written the history, which is then incomplete without its last line.
func needsEnd(folder *rundir.Folder) bool {
	return folder.Path != "" && filepath.Base(folder.HistoryPath()) == rundir.HistoryFile
}

func nameOf(folder *rundir.Folder) string { return cmp.Or(folder.HistoryPath(), "stdin") }

// checkRun checks each workload of a run.
func (c *Checked) checkRun(ctx context.Context, lab faultline.Lab, folder *rundir.Folder, o Options, level string) error {
	began := time.Now()
	parts, err := folder.Workloads()
	if err != nil {
		return err
	}
	if len(parts) == 1 { // the workload's folder is that of the run
		return c.checkWorkload(ctx, lab, folder, o, level)
	}
	var all []rundir.Results
	for _, part := range parts {
		own := Checked{Path: part.Path}
		part.Deadline = o.deadline()
		if err := own.checkWorkload(ctx, lab, part, o, level); err != nil {
			return err
		}
		c.Workloads, all = append(c.Workloads, own), append(all, *own.Run)
	}
	t, err := folder.Test()
	c.setRun(folder, t, judge.Combine(t, all), began)
	return err
}

// checkWorkload checks the folder of one workload with its faults and logs.
func (c *Checked) checkWorkload(ctx context.Context, lab faultline.Lab, folder *rundir.Folder, o Options, level string) error {
	o.Starting(runCheckers)
	began := time.Now()
	t, err := folder.Test()
	if err != nil {
		return err
	}
	res, h, err := lab.Check(ctx, folder, rundir.CheckBudget{Timeout: o.Timeout, Memory: o.Memory, Engine: o.Engine}, level)
	if err != nil {
		return err
	}
	c.History = h
	if h != nil && (o.SecondOpinion || o.SecondOpinionOnRuns) {
		c.askAboutRun(ctx, t, &res, o)
	}
	c.setRun(folder, t, res, began)
	c.checkWeaker(ctx, nil, o)
	return nil
}

// setRun records the results of a run whose check has begun at the given time.
func (c *Checked) setRun(folder *rundir.Folder, t rundir.Test, res rundir.Results, began time.Time) {
	c.Run, c.Model, c.test, c.dir = &res, res.Workload, &t, folder.Path
	c.Result = checker.Result{Verdict: res.Verdict, Ops: res.Ops.Total, Duration: time.Since(began)}
	if res.Verdict == checker.Unknown {
		c.Result.Reason = res.Why()
	}
	for _, a := range res.Anomalies {
		c.Result.Anomalies = append(c.Result.Anomalies, a.Anomaly)
	}
	if len(res.Checks) > 0 {
		c.Result.Engine = res.Checks[0].Engine
	}
}

// checkOperations checks only the operations in a file or in a run's folder.
func (c *Checked) checkOperations(ctx context.Context, folder *rundir.Folder, o Options) error {
	var err error
	var log, pollsNote, levelNote string
	path := folder.HistoryPath()
	if path == "" {
		log, o.Stdin = peek(o.Stdin)
	}
	if c.History, err = o.load(folder); err != nil {
		return err
	}
	isLog := slices.Contains(c.History.Fs(), history.MopPoll)
	if isLog && o.InFolder && len(o.Join) == 0 {
		if c.History, pollsNote, err = o.withPolls(c.History, path, folder.Deadline); err != nil {
			return err
		}
	}
	if o.Level == "" && !isLog && slices.Contains(c.History.Fs(), auto.Transactions) {
		o.Level, levelNote = statedLevel(cmp.Or(log, logOf(path, c.History)))
	}
	if o.Loaded != nil {
		o.Loaded()
	}
	o.Starting(1)
	o.NeedsEnd = needsEnd(folder)
	if c.Result, c.Model, err = auto.Check(ctx, c.History, o.Options); err != nil {
		return fmt.Errorf("%s: %w", nameOf(folder), err)
	}
	if note := cmp.Or(pollsNote, levelNote); note != "" {
		c.Result.Notes = append(c.Result.Notes, note)
	}
	if o.SecondOpinion {
		o.Starting(1)
		c.askAboutOperations(ctx, o)
	}
	return nil
}

// Results returns the result in the form of results.json.
func (c *Checked) Results() (rundir.Results, error) {
	if c.Run != nil {
		r := *c.Run
		r.Run = c.Path
		return r, nil
	}
	h := c.History
	r := rundir.Results{Run: c.Path, Reason: c.Result.Reason, Notes: c.Result.Notes, Ops: rundir.CountOps(h), Faults: rundir.FaultsOf(h)}
	r.Porcupine = c.opinion
	if !slices.Equal(h.Nodes(), []string{""}) { // the history names its nodes
		r.Nodes = len(h.Nodes())
	}
	if h.HasTimes() {
		r.Availability = rundir.Measure(h, r.Faults)
	}
	err := r.Add(c.Result)
	if err == nil && c.Weaker != nil && c.Weaker.Checker != c.Result.Checker {
		err = r.Add(*c.Weaker)
	}
	return r, err
}

// Source returns what the reports need.
func (c *Checked) Source() (reports.Source, error) {
	r, err := c.Results()
	s := reports.Source{Results: r, Test: c.test, History: c.History, Dir: c.dir, Drawable: c.drawable}
	for _, w := range c.Workloads {
		own, failed := w.Source()
		s.Workloads, err = append(s.Workloads, own), errors.Join(err, failed)
	}
	return s, err
}

// Histories returns the result of each history that was checked.
func (c *Checked) Histories() []Checked {
	if c.Workloads == nil {
		return []Checked{*c}
	}
	return c.Workloads
}
