package layout_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestCataloguesAreWhole checks that every package of a catalogue is in its list.
func TestCataloguesAreWhole(t *testing.T) {
	t.Chdir(root)
	for folder, kits := range map[string][]string{
		"workloads": {"all", "generator"},
		"clients":   {"all", "appdata", "bundled", "clientprogram", "conffile", "gateway", "helpers", "storeimage", "systemfile", "userbuild", "wire"},
		"nemesis":   {"all", "lineup", "planfile", "custom"},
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
