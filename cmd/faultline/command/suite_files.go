package command

import (
	"errors"
	"io"
	"os"
	"slices"

	"github.com/faultline-dev/faultline/internal/suites"
)

// A resultFile is a file that gets the results of all suites.
type resultFile struct {
	output

	fill func(io.Writer, ...suites.Summary) error
	// drafted is true if the file has a draft, which begins at the offset draftAt.
	drafted bool
	draftAt int64
}

type resultFiles []*resultFile

func (f *suiteFlags) resultFiles() resultFiles {
	return resultFiles{
		{output: output{"--junit", f.junit}, fill: suites.WriteJUnit},
		{output: output{"--markdown", f.markdown}, fill: inTurn(suites.Summary.WriteMarkdown)},
		{output: output{"--figures", f.figures}, fill: inTurn(suites.Summary.WriteFigures)},
	}
}

// inTurn returns a function that writes one summary after the other.
func inTurn(write func(suites.Summary, io.Writer) error) func(io.Writer, ...suites.Summary) error {
	return func(w io.Writer, sums ...suites.Summary) error {
		for _, m := range sums {
			if err := write(m, w); err != nil {
				return err
			}
		}
		return nil
	}
}

// claim is claimOutputs for all files. A dry run leaves them alone.
func (files resultFiles) claim(inputs []string, dry bool) error {
	var outputs []output
	for _, file := range files {
		outputs = append(outputs, file.output)
	}
	if dry {
		return spareInputs(inputs, outputs...)
	}
	return claimOutputs(inputs, outputs...)
}

// draft writes the verdicts before the experiments, since CI may kill the command during those. It leaves out pipes and
// terminals, which cannot take a text back. The final write reports the errors.
func (files resultFiles) draft(sums []suites.Summary) {
	_ = files.dropDrafts()
	for _, file := range files {
		info, err := os.Lstat(file.path)
		if file.path == "" || err == nil && !info.Mode().IsRegular() {
			continue
		}
		if file.draftAt = 0; isStepSummary(file.path) {
			file.draftAt = info.Size()
		}
		file.drafted = file.write(sums) == nil
	}
}

// dropDrafts removes the drafts, the last one first, since several can follow each other in the summary of a step.
func (files resultFiles) dropDrafts() (err error) {
	for _, file := range slices.Backward(files) {
		if file.drafted {
			err = errors.Join(err, os.Truncate(file.path, file.draftAt))
		}
		file.drafted = false
	}
	return err
}

// write writes the final results.
func (files resultFiles) write(sums []suites.Summary) error {
	err := files.dropDrafts()
	for _, file := range files {
		if file.path != "" {
			err = errors.Join(err, file.write(sums))
		}
	}
	return err
}

func (file *resultFile) write(sums []suites.Summary) error {
	return writeFile(file.path, func(w io.Writer) error { return file.fill(w, sums...) })
}
