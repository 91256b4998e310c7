package command

import (
	"context"
	"fmt"
	"io"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline/cmd/faultline/internal/watchdog"
	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

type reportFlags struct {
	annotations, quiet, verbose, open bool
	html                              string
	watchdog                          *watchdog.Watchdog
}

func newReportCmd(env *Env) *cobra.Command {
	var f reportFlags
	c := &cobra.Command{
		Use:   "report RUN|HUNT…",
		Short: "Show the result of a run or a hunt again, or open its report in a browser",
		Long: `Report prints the result of a run or a hunt from its folder, and writes its reports again:
index.html, and for a run also junit.xml and summary.md. It does not check the history
again: the verdict stays the same. Only a run that was killed has no verdict yet, so
report checks what that run has recorded.

--open shows index.html with the program in $BROWSER, or with the desktop's browser. It
needs no folder, and then opens runs/latest. --html writes a run's page to another file,
and changes nothing in the run's folder.`,
		Example: `  faultline report runs/latest
  faultline report --open                         the latest run or hunt, in a browser
  faultline report --annotations runs/latest      findings as a CI service shows them`,
		Args: func(cmd *cobra.Command, args []string) error {
			if f.open {
				return nil
			}
			return cobra.MinimumNArgs(1)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				args = []string{filepath.Join("runs", "latest")}
			}
			if f.html != "" && (len(args) > 1 || f.open || hunt.Is(args[0])) {
				return exit.Usagef("--html writes the page of one run; name one run, and leave out --open")
			}
			if err := claimOutputs(args, output{"--html", f.html}); err != nil {
				return err
			}
			var stop func()
			f.watchdog, stop = env.watchInput(args...)
			defer stop()
			for _, path := range args {
				if err := f.report(cmd.Context(), env, path); err != nil {
					return err
				}
			}
			return nil
		},
	}
	flags := c.Flags()
	flags.BoolVar(&f.open, "open", false, "open the report in a browser")
	flags.StringVar(&f.html, "html", "", "write the run's page to this file, and nothing into its folder")
	flags.BoolVar(&f.annotations, "annotations", false,
		"print the findings as annotations for a CI service instead of text")
	flags.BoolVar(&f.quiet, "quiet", false, "print nothing")
	flags.BoolVar(&f.verbose, "verbose", false, verboseDoc)
	return c
}

func (f reportFlags) report(ctx context.Context, env *Env, path string) (err error) {
	var folder string
	if hunt.Is(path) {
		folder, err = f.reportHunt(env, path)
	} else {
		folder, err = f.reportRun(ctx, env, path)
	}
	if err != nil || !f.open {
		return err
	}
	return env.openInBrowser(filepath.Join(folder, rundir.IndexFile))
}

// reportRun writes and prints the reports of a run, and returns its folder.
func (f reportFlags) reportRun(ctx context.Context, env *Env, path string) (string, error) {
	folder, err := rundir.Open(path)
	if err != nil {
		return "", &exit.Error{Code: exit.Usage, Err: err}
	}
	s, err := f.read(ctx, env, folder)
	if s.Results.Format == 0 && s.Test == nil {
		return "", &exit.Error{Code: exit.Usage, Err: err}
	}
	if e := f.write(folder, s); e != nil {
		return "", e
	}
	if err != nil {
		fmt.Fprintf(env.Stderr, "faultline: the reports are incomplete: %s\n", plain.Lines(err.Error()))
	}
	switch {
	case f.annotations:
		return folder.Path, reports.WriteAnnotations(env.Stdout, s.Results, folder.Path)
	case f.quiet:
		return folder.Path, nil
	}
	o := env.textOptions(f.verbose)
	o.Folder = folder.Path
	return folder.Path, reports.WriteText(env.Stdout, s, o)
}

// write writes the reports of a run into its folder, or only the page that --html asks for.
func (f reportFlags) write(folder *rundir.Folder, s reports.Source) error {
	if f.html == "" {
		return reports.RenderSource(folder, s)
	}
	return writeFile(f.html, func(w io.Writer) error { return reports.WriteHTML(w, s) })
}

// reportHunt writes the page of a hunt and prints its summary, and returns its folder.
func (f reportFlags) reportHunt(env *Env, path string) (string, error) {
	if f.annotations {
		return "", exit.Usagef("--annotations needs a run, but %s is a hunt; name the run of one of its findings", path)
	}
	s, err := hunt.Open(path)
	if err != nil {
		return "", &exit.Error{Code: exit.Usage, Err: err}
	}
	if err := s.WritePage(); err != nil || f.quiet {
		return s.Folder, err
	}
	return s.Folder, s.WriteText(env.Stdout)
}
