package layout_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestImportablePackagesAreListed keeps the public API from growing by accident: a released package
// can never be moved or removed.
func TestImportablePackagesAreListed(t *testing.T) {
	b, err := os.ReadFile("public.txt")
	if err != nil {
		t.Fatal(err)
	}
	listed := strings.Fields(string(b))
	var importable []string
	for _, p := range packages(t) {
		if p.Name == "main" || len(p.GoFiles) == 0 || isInternal(p.ImportPath) {
			continue
		}
		importable = append(importable, p.ImportPath)
		if !slices.Contains(listed, p.ImportPath) {
			t.Errorf("%s is a new importable package: move it under internal/, or add it to internal/tests/layout/public.txt if users must import it", p.ImportPath)
		}
	}
	for _, path := range listed {
		if !slices.Contains(importable, path) {
			t.Errorf("%s is in internal/tests/layout/public.txt, but cannot be imported", path)
		}
	}
}

// TestCataloguesAreWhole checks that every package of a catalogue is in its list.
func TestCataloguesAreWhole(t *testing.T) {
	t.Chdir(root)
	for folder, kits := range map[string][]string{
		"workloads": {"all"},
		"clients":   {"all", "clienttest", "bundled", "systemfile", "helpers"},
		"nemesis":   {"all", "nemesistest", "planfile", "custom"},
	} {
		list, err := os.ReadFile(filepath.Join(folder, "all", "all.go"))
		if err != nil {
			t.Error(err)
			continue
		}
		entries, err := os.ReadDir(folder)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range entries {
			if !f.IsDir() || slices.Contains(kits, f.Name()) || f.Name() == "internal" || f.Name() == "testdata" {
				continue
			}
			if !strings.Contains(string(list), `"`+module+"/"+folder+"/"+f.Name()+`"`) {
				t.Errorf("%s/%s is not in %s/all: add it", folder, f.Name(), folder)
			}
		}
	}
}

// TestCitedTestsExist checks the tests that protections.md and the docs name as proof.
func TestCitedTestsExist(t *testing.T) {
	t.Chdir(root)
	var tests []string
	err := filepath.WalkDir(".", func(path string, _ os.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		b, err := os.ReadFile(path)
		for _, m := range regexp.MustCompile(`(?m)^func (Test\w+)`).FindAllSubmatch(b, -1) {
			tests = append(tests, string(m[1]))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	const protections = "internal/tests/layout/protections.md"
	pages, _ := filepath.Glob("docs/*.md")
	designPages, _ := filepath.Glob("docs/design/*.md")
	for _, name := range slices.Concat(pages, designPages, []string{protections}) {
		page, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, test := range regexp.MustCompile(`\bTest[A-Z]\w+`).FindAllString(string(page), -1) {
			// The docs also name groups of tests, by their common prefix.
			if !slices.ContainsFunc(tests, func(n string) bool { return n == test || name != protections && strings.HasPrefix(n, test) }) {
				t.Errorf("%s names %s, which does not exist", name, test)
			}
		}
	}
}
