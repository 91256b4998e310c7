package layout_test

import (
	"bytes"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// TestTheSizesOfFeaturesAreTrue checks the table in which a newcomer looks up what to skip.
func TestTheSizesOfFeaturesAreTrue(t *testing.T) {
	const tolerance = 0.25 // wide enough that ordinary changes need no edit of the page
	t.Chdir(root)
	page, err := os.ReadFile("docs/ARCHITECTURE.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := regexp.MustCompile(`(?m)^\| (.+) \| (.+) \| ([\d,]+) \|$`).FindAllStringSubmatch(string(page), -1)
	if len(rows) == 0 {
		t.Fatal("docs/ARCHITECTURE.md has no table of sizes")
	}
	for _, row := range rows {
		feature, patterns := row[1], row[2]
		stated, err := strconv.Atoi(strings.ReplaceAll(row[3], ",", ""))
		if err != nil {
			t.Fatal(err)
		}
		lines := 0
		for pattern := range strings.SplitSeq(patterns, ", ") {
			lines += linesOfGo(t, strings.Trim(pattern, "`"))
		}
		if math.Abs(float64(stated-lines)) > tolerance*float64(lines) {
			t.Errorf("docs/ARCHITECTURE.md gives %d lines for %q, which has %d", stated, feature, lines)
		}
	}
}

// linesOfGo counts the lines in the files and folders that match a pattern, without tests.
func linesOfGo(t *testing.T, pattern string) (lines int) {
	t.Helper()
	count := func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.Name() == "testdata":
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		source, err := os.ReadFile(path)
		lines += bytes.Count(source, []byte("\n"))
		return err
	}
	paths, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		if err := filepath.WalkDir(path, count); err != nil {
			t.Fatal(err)
		}
	}
	if lines == 0 {
		t.Errorf("docs/ARCHITECTURE.md names %s, which has no Go code", pattern)
	}
	return lines
}
