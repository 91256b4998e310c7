// Package gotest gives each call of faultline in `go test` a folder for its reports, a seed, and the command
// that repeats the test.
package gotest

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/base/seeds"
	"github.com/faultline-dev/faultline/internal/base/shell"
)

// seedVariable is the environment variable with the seed for tests that set none.
const seedVariable = "FAULTLINE_SEED"

// KeepsPasses reports whether a [Folder] remains after its test has passed, as it does with `go test -artifacts`.
// Then a pass should log the path of its report. Otherwise nobody can read that report.
func KeepsPasses() bool {
	artifacts := flag.Lookup("test.artifacts")
	return artifacts != nil && artifacts.Value.String() == "true"
}

// Folder returns a new, empty folder for the reports of one call. With `go test -artifacts`, the folder is one
// of the test's artifacts. Otherwise it is a temporary folder that remains only if the test fails.
func Folder(tb testing.TB) string {
	tb.Helper()
	parent := os.TempDir() // without the flag, go test would delete tb.ArtifactDir even after a failure
	if KeepsPasses() {
		parent = tb.ArtifactDir()
	}
	folder, err := os.MkdirTemp(parent, "faultline-*") //nolint:usetesting // the folder must outlive the test
	if err != nil {
		tb.Fatalf("faultline cannot create a folder for its reports: %v", err)
	}
	tb.Cleanup(func() {
		tb.Helper()
		files, err := os.ReadDir(folder)
		empty := err == nil && len(files) == 0
		switch {
		case empty || !tb.Failed() && !KeepsPasses():
			_ = os.RemoveAll(folder) // an error does not matter, since nobody needs the folder
		case tb.Failed():
			tb.Logf("faultline has kept its files in %s", folder)
		}
	})
	return folder
}

// Seed returns a new seed for each call, unless the environment variable FAULTLINE_SEED gives one.
// That seed may be 0, so pass the result to a test with Test.WithSeed.
func Seed(tb testing.TB) uint64 {
	tb.Helper()
	text := os.Getenv(seedVariable)
	if text == "" {
		return seeds.Random()
	}
	seed, err := seeds.Parse(text)
	if err != nil {
		tb.Fatalf("%s=%s: %v", seedVariable, text, err)
	}
	return seed
}

// Command returns the shell command that runs only this test.
func Command(tb testing.TB) string {
	tb.Helper()
	var levels []string
	for name := range strings.SplitSeq(tb.Name(), "/") {
		levels = append(levels, "^"+regexp.QuoteMeta(name)+"$")
	}
	words := []string{"go", "test", "-count=1", "-run", strings.Join(levels, "/")}
	return shell.Join(append(words, packageArguments()...)...)
}

// CommandWithSeed is like [Command], but in that run [Seed] returns seed.
func CommandWithSeed(tb testing.TB, seed uint64) string {
	tb.Helper()
	return fmt.Sprintf("%s=%d %s", seedVariable, seed, Command(tb))
}

// packageArguments returns the arguments with which go test builds the running tests again: their package, and
// the build tags without which a file of integration tests is often left out.
func packageArguments() []string {
	build, ok := debug.ReadBuildInfo()
	if !ok || !strings.HasSuffix(build.Path, ".test") {
		return nil
	}
	arguments := []string{strings.TrimSuffix(build.Path, ".test")}
	for _, setting := range build.Settings {
		if setting.Key == "-tags" {
			arguments = append(arguments, "-tags", setting.Value)
		}
	}
	return arguments
}
