package recorded

import (
	"context"
	"errors"
	"slices"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/auto"
	"github.com/faultline-dev/faultline/checker/porcupine/crosscheck"
	"github.com/faultline-dev/faultline/checker/usermodel"
	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// This file checks histories with the model or the function of a client program.

// learn starts the program of Options.Client, and returns its workload. The program gets the options of a run.
func (o Options) learn(ctx context.Context, folder *rundir.Folder) (_ declared.Program, stop func(), _ error) {
	command := shell.Words(o.Client)
	if len(command) == 0 {
		return declared.Program{}, nil, badinput.Errorf(`--client: expected a command, like "python3 client.py"`)
	}
	t, _ := folder.Test() // a plain history has no options
	system := clients.System{Name: "the history", Drivers: clients.Drivers{Program: &clients.Program{Command: command}}}
	system.Ports = []cluster.Port{{Name: "client"}}
	system.File.Secrets = &secrets.Set{}
	system.File.Secrets.Marked(o.Client)
	driver := clientprogram.NewDriver(system, clientprogram.Settings{Workload: declared.Workload})
	program, stop, err := driver.Judge(ctx, t.Options)
	if err != nil {
		return program, nil, badinput.Errorf("--client: %w", err)
	}
	return program, stop, nil
}

// checkWithClient judges a run of the workload custom with its faults and logs, and other histories by their operations.
func (c *Checked) checkWithClient(ctx context.Context, lab faultline.Lab, folder *rundir.Folder, o Options) error {
	o.Starting(1)
	program, stop, err := o.learn(ctx, folder)
	if err != nil {
		return err
	}
	defer stop()
	checkers := func(_ checker.Promise, b checker.Budget) []checker.Checker {
		return []checker.Checker{usermodel.New(program, b)}
	}
	if t, err := folder.Test(); err == nil && traits.OfWorkload(t.Workload).ProgramJudges && len(o.Join) == 0 {
		lab.Workloads = slices.Insert(slices.Clone(lab.Workloads), 0, workloads.Workload{Name: t.Workload, Check: checkers})
		return c.checkRun(ctx, lab, folder, o, "")
	}
	reads := slices.Concat(program.Reads, program.Final)
	o.verbatim = &history.Verbatim{ByKey: program.ByKey, Reads: reads}
	if c.History, err = o.load(folder); err != nil {
		return err
	}
	o.Starting(1)
	c.Model = declared.Workload
	o.NeedsEnd = needsEnd(folder)
	o.DoubtsOrder = program.Check == declared.ByHistory
	own := usermodel.New(program, checker.Budget{Time: o.Timeout, Memory: o.Memory})
	c.Result = auto.CheckWith(ctx, c.History, own, reads, o.Options)
	detail, _ := c.Result.Detail.(usermodel.Detail)
	if detail.Err != nil && !errors.Is(ctx.Err(), context.Canceled) {
		return badinput.Errorf("%s: %w", nameOf(folder), detail.Err)
	}
	if c.Result.Verdict == checker.Unknown && detail.Legal == detail.Keys { // Porcupine's verdict would mislead
		return nil
	}
	if c.opinion = rundir.OpinionOfUserModel(detail); c.opinion != nil {
		subject := crosscheck.Subject{History: c.History, Model: declared.Workload}
		c.drawable = o.drawable(subject, *c.opinion)
	}
	return nil
}
