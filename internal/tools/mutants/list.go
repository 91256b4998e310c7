package main

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

//go:embed left-out.txt
var leftOut string

// A mutant replaces one operator. The exported fields come from the report of Gremlins.
type mutant struct {
	Type   string `json:"type"`
	Line   int    `json:"line"`
	Column int    `json:"column"`

	file string
}

func (m mutant) String() string {
	return fmt.Sprintf("%s:%d:%d: %s", m.file, m.Line, m.Column, m.Type)
}

// list returns the mutants of a package that match a regular expression.
func list(ctx context.Context, gremlins, folder, only, scratch string) ([]mutant, error) {
	selected, err := regexp.Compile(only)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(scratch, "mutants.json")
	command := exec.CommandContext(ctx, gremlins, "unleash", "--dry-run", "--workers=1", "--tags=short",
		"--invert-logical", "--invert-negatives=false", // the arithmetic mutants already replace each minus
		"--exclude-files=/", // the files of other packages
		"--output", path, "./"+folder)
	command.Env = append(os.Environ(), "GOFLAGS="+os.Getenv("GOFLAGS")+" -vet=off -run=^$")
	if output, err := command.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("cannot list the mutants of %s: %w\n%s", folder, err, output)
	}
	all, err := readReport(path, folder)
	skipped := strings.Split(leftOut, "\n")
	all = slices.DeleteFunc(all, func(m mutant) bool {
		return slices.Contains(skipped, m.file) || !selected.MatchString(m.String())
	})
	slices.SortFunc(all, func(a, b mutant) int {
		return cmp.Or(cmp.Compare(a.file, b.file), a.Line-b.Line, a.Column-b.Column)
	})
	return all, err
}

func readReport(path, folder string) (all []mutant, _ error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var report struct {
		Files []struct {
			Name      string   `json:"file_name"`
			Mutations []mutant `json:"mutations"`
		} `json:"files"`
	}
	err = json.Unmarshal(text, &report)
	for _, file := range report.Files {
		for _, m := range file.Mutations {
			m.file = filepath.Join(folder, file.Name)
			all = append(all, m)
		}
	}
	return all, err
}

// apply returns the text of the mutant's file with the other operator.
func (m mutant) apply(source string) (string, error) {
	pairs := map[string]string{ // longer operators come first
		"ARITHMETIC_BASE":       "+ -, - +, * /, / *, % *",
		"CONDITIONALS_BOUNDARY": "<= <, >= >, < <=, > >=",
		"CONDITIONALS_NEGATION": "== !=, != ==, <= >, >= <, < >=, > <=",
		"INCREMENT_DECREMENT":   "++ --, -- ++",
		"INVERT_LOGICAL":        "&& ||, || &&",
	}
	lines := strings.Split(source, "\n")
	line := lines[m.Line-1]
	for pair := range strings.SplitSeq(pairs[m.Type], ", ") {
		original, replacement, isPair := strings.Cut(pair, " ")
		rest, found := strings.CutPrefix(line[m.Column-1:], original)
		if isPair && found {
			lines[m.Line-1] = line[:m.Column-1] + replacement + rest
			return strings.Join(lines, "\n"), nil
		}
	}
	return "", fmt.Errorf("%v: there is no such operator; has the file changed meanwhile?", m)
}
