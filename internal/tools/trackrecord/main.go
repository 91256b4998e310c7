// Command trackrecord writes the page about the real bugs of the suite track-record. Its sources are the
// suite, the suite's measured runs (runs.jsonl), and the latest series of the blind search (hunts.yaml).
// The page also has the results of the suites known-results (known.jsonl).
// Arguments name suite.json files, whose runs it first adds to these records. Run it in the repository's root.
package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/faultline-dev/faultline/internal/suites"
)

// The files, relative to the repository's root.
const (
	suiteFile = "internal/suites/track-record.yaml"
	runsFile  = "internal/tools/trackrecord/runs.jsonl"
	knownFile = "internal/tools/trackrecord/known.jsonl"
	huntsFile = "internal/tools/trackrecord/hunts.yaml"
	pageFile  = "docs/scores/track-record.md"

	// tablesFile has the long tables that the page sums up.
	tablesFile = "internal/tools/trackrecord/tables.md"
)

func main() {
	if err := update(".", os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "trackrecord:", err)
		os.Exit(1) //nolint:forbidigo // this is a main
	}
}

// update adds the runs of the reports to the record, and writes the page.
func update(root string, reports []string) error {
	r, err := read(root)
	if err != nil {
		return err
	}
	for _, path := range reports {
		if err := r.add(path); err != nil {
			return err
		}
	}
	for file, write := range map[string]func(io.Writer) error{runsFile: r.writeRuns, knownFile: r.writeKnown} {
		var lines bytes.Buffer
		if err := write(&lines); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(root, file), lines.Bytes(), 0o644); err != nil {
			return err
		}
	}
	if err := os.WriteFile(filepath.Join(root, tablesFile), []byte(r.tables()), 0o644); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(root, pageFile), []byte(r.page()), 0o644)
}

// record is all that the page is made from.
type record struct {
	suite suites.Suite
	bugs  []bug
	runs  []run
	hunts []hunt

	knownCases []suites.Case
	known      []knownResult
}

func read(root string) (r *record, err error) {
	r = &record{}
	if r.suite, err = suites.Open(filepath.Join(root, suiteFile)); err != nil {
		return nil, err
	}
	if r.bugs, err = bugsOf(r.suite); err != nil {
		return nil, err
	}
	if r.runs, err = readLines[run](filepath.Join(root, runsFile)); err != nil {
		return nil, err
	}
	if r.knownCases, err = knownCases(root); err != nil {
		return nil, err
	}
	if r.known, err = readLines[knownResult](filepath.Join(root, knownFile)); err != nil {
		return nil, err
	}
	r.hunts, err = readHunts(filepath.Join(root, huntsFile))
	return r, err
}
