package checkertest

import (
	"flag"
	"os" //nolint:depguard // only tests import this package
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

//nolint:gochecknoglobals // a flag of go test
var rewrite = flag.Bool("rewrite", false, "replace the expected results in the test files with the actual ones")

// caseFormat matches a paragraph of a test file: comments, a command, its input, and the expected result.
var caseFormat = regexp.MustCompile(`\A(?:#.*\n)*([^#\n]+)\n((?:.+\n)*?)----\n((?:.+\n)*)\z`)

// eachCase compares the result of each case in the files of dir with the expected one.
func eachCase(t *testing.T, dir string, result func(t *testing.T, command, input string) string) {
	t.Helper()
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		t.Run(file.Name(), func(t *testing.T) {
			path := filepath.Join(dir, file.Name())
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			paragraphs := strings.Split(strings.TrimRight(string(text), "\n"), "\n\n")
			for i, paragraph := range paragraphs {
				paragraphs[i] = withResult(t, paragraph+"\n", result)
			}
			if *rewrite {
				if err := os.WriteFile(path, []byte(strings.Join(paragraphs, "\n")), 0o600); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// onlyComments matches a paragraph without a case.
var onlyComments = regexp.MustCompile(`\A(?:#.*\n)+\z`)

// withResult runs the case in a paragraph, and returns the paragraph with the actual result.
func withResult(t *testing.T, paragraph string, result func(t *testing.T, command, input string) string) string {
	t.Helper()
	if onlyComments.MatchString(paragraph) {
		return paragraph
	}
	parts := caseFormat.FindStringSubmatch(paragraph)
	if parts == nil {
		t.Fatalf("expected a command, a history, ---- and a result in:\n%s", paragraph)
	}
	got, want := result(t, parts[1], parts[2]), parts[3]
	if got != want && !*rewrite {
		t.Errorf("the case\n%sgave\n%s", paragraph, got)
	}
	return strings.TrimSuffix(paragraph, want) + got
}
