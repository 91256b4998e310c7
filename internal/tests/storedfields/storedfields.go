// Package storedfields compares the fields of a stored file with those that the last release wrote. An older
// faultline ignores or rejects a field that it does not know, so a file with new fields needs a higher format number.
//
// The package that writes a file has a test named TestStoredFields, with one call for each file:
//
//	storedfields.Check(t, "trace.json", traceFormat, Trace{})
//
// `make record-release` runs these tests in the source of a release, and so writes the lists in released/.
package storedfields

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// recordVariable names a folder. If it is set, Check writes its list there instead of comparing it.
const recordVariable = "FAULTLINE_RECORD_FIELDS"

//go:embed released
var released embed.FS

// Check fails the test if the file lacks a field of the last release, or if it has a new field but no higher format.
// contents has a value of each type that is stored in the file, such as the header and an entry of a journal.
// Only their types matter. A file that the last release did not write may have any fields.
func Check(t *testing.T, file string, format int, contents ...any) {
	t.Helper()
	fields, err := fieldsOf(contents...)
	if err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	current := layout{format, fields}
	folder := os.Getenv(recordVariable)
	if folder != "" {
		err = os.WriteFile(filepath.Join(folder, file+".txt"), []byte(current.String()), 0o600)
	} else {
		err = current.checkAgainstRelease(file)
	}
	if err != nil {
		t.Errorf("%s: %v", file, err)
	}
}

// Guards reports whether the fields of a file are recorded.
func Guards(file string) bool {
	_, err := fs.Stat(released, listOf(file))
	return err == nil
}

func listOf(file string) string { return "released/" + file + ".txt" }

// A layout is the format number of a file, and its sorted fields.
type layout struct {
	format int
	fields []string
}

// String returns the text of a list in released/.
func (l layout) String() string {
	return fmt.Sprintf("format %d\n%s\n", l.format, strings.Join(l.fields, "\n"))
}

func parseLayout(text string) (layout, error) {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	l := layout{fields: lines[1:]}
	_, err := fmt.Sscanf(lines[0], "format %d", &l.format)
	return l, err
}

func (l layout) checkAgainstRelease(file string) error {
	if !Guards(file) {
		return nil
	}
	text, err := released.ReadFile(listOf(file))
	if err != nil {
		return err
	}
	old, err := parseLayout(string(text))
	if err != nil {
		return fmt.Errorf("%s:1: %w", listOf(file), err)
	}
	return l.follows(old)
}

// follows returns an error if l is not a legal successor of the released layout.
func (l layout) follows(old layout) error {
	var problems []error
	if l.format < old.format {
		problems = append(problems, fmt.Errorf("the format is %d, but the last release wrote %d", l.format, old.format))
	}
	gone := without(old.fields, l.fields)
	if len(gone) > 0 {
		problems = append(problems, fmt.Errorf(
			"these released fields are gone or have another type; keep them, so that old files still open:\n%s",
			strings.Join(gone, "\n")))
	}
	// The number itself may be added to a file, since a file without one has format 1.
	formatFields := []string{".format number", "[].format number"}
	added := without(l.fields, slices.Concat(old.fields, formatFields))
	if len(added) > 0 && l.format == old.format {
		problems = append(problems, fmt.Errorf(
			"these fields are new since the last release; raise the format to %d, here and in docs/design/file-formats.md:\n%s",
			old.format+1, strings.Join(added, "\n")))
	}
	return errors.Join(problems...)
}

func without(all, others []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(field string) bool { return slices.Contains(others, field) })
}
