package command

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// This file writes the files that flags such as --junit name.

// An output is a flag that names a file to write. The path is "" if the user has not given the flag.
type output struct{ flag, path string }

// claimOutputs removes the results of an earlier command, unless spareInputs objects. So if this command is killed, CI
// cannot publish an old pass.
func claimOutputs(inputs []string, outputs ...output) error {
	if err := spareInputs(inputs, outputs...); err != nil {
		return err
	}
	for _, out := range outputs {
		info, err := os.Lstat(out.path)
		if err == nil && info.Mode().IsRegular() && !isStepSummary(out.path) && os.Remove(out.path) != nil {
			_ = os.Truncate(out.path, 0) // a container may have mounted the file; writeFile reports other problems
		}
	}
	return nil
}

// spareInputs returns an error if an output would overwrite a file that the command reads. The input "-" stands for
// standard input, and a folder for all its files except reports.
func spareInputs(inputs []string, outputs ...output) error {
	for _, out := range outputs {
		target, err := os.Stat(out.path)
		if err != nil || !target.Mode().IsRegular() {
			continue
		}
		for _, path := range inputs {
			input, _ := os.Stat(path) // the command reports an input that is missing
			if path == "-" {
				input, _ = os.Stdin.Stat()
			}
			if os.SameFile(input, target) || isBelow(out.path, input) && !isReport(out.path) {
				return exit.Usagef("%s %s would overwrite a file that this command reads; name another file", out.flag, out.path)
			}
		}
	}
	return nil
}

// isBelow reports whether a path lies in a folder, or in a folder below it.
func isBelow(path string, folder os.FileInfo) bool {
	path, _ = filepath.Abs(path)
	path, _ = filepath.EvalSymlinks(path)
	for ; path != filepath.Dir(path); path = filepath.Dir(path) {
		if parent, _ := os.Stat(filepath.Dir(path)); os.SameFile(parent, folder) {
			return true
		}
	}
	return false
}

// isReport reports whether a file has a name that an earlier command may have given to its output.
func isReport(path string) bool {
	return slices.Contains([]string{".html", ".xml", ".md", ".edn"}, filepath.Ext(path))
}

// inputsOf returns all that may be a file which the tests read.
func inputsOf(tests ...faultline.Test) (paths []string) {
	for _, t := range tests {
		paths = slices.Concat(paths, []string{t.System, t.Plan, t.FaultFile, t.Binary}, conffile.Paths(t.Config), strings.Fields(t.Client))
	}
	return slices.DeleteFunc(paths, func(path string) bool { // such as the . in "go run ."
		info, err := os.Stat(path)
		return err != nil || info.IsDir()
	})
}

// writeFile writes a file to a path that the user specified. It refuses links and pipes, which may
// have come with a hostile folder, except those in /dev, such as /dev/stdout.
func writeFile(path string, fill func(io.Writer) error) (err error) {
	dir, _ := filepath.Split(path)
	if fi, err := os.Lstat(path); err == nil && !fi.Mode().IsRegular() && dir != "/dev/" && dir != "/dev/fd/" {
		return exit.Usagef("cannot write %s: it is a link, a pipe or a folder; remove it, or name a regular file", path)
	}
	f, err := create(path)
	if err != nil {
		return exit.Usagef("cannot write %s: %w", path, err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return fill(f)
}

// create is os.Create, except that it keeps what other commands have written to the summary of a step
// in GitHub Actions.
func create(path string) (*os.File, error) {
	if info, err := os.Stat(path); err != nil || info.Size() == 0 || !isStepSummary(path) {
		return os.Create(path)
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return nil, err
	}
	if _, err := f.WriteString("\n\n"); err != nil { // ends the last paragraph or table
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

func isStepSummary(path string) bool {
	file, _ := os.Stat(path)
	summary, _ := os.Stat(os.Getenv("GITHUB_STEP_SUMMARY"))
	return os.SameFile(file, summary)
}
