package layout_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	markdownLink = regexp.MustCompile(`\]\(([^)\s:]+)\)`)
	pageInCode   = regexp.MustCompile(`(?:^|[\s"'(\x60]|\\[nt])(docs/[\w/-]+\.md(?:#[\w-]+)?)`)
	// Results link to the manual with these two functions.
	citedPage    = regexp.MustCompile(`citation\.Manual\(\) \+ "([^"]+)"`)
	citedFinding = regexp.MustCompile(`citation\.Finding\("([^"]+)"\)`)
	heading      = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInAnchor  = regexp.MustCompile(`[^\pL\pN _-]`)
)

// TestLinks checks the links between pages with their anchors, and the pages that code and messages name.
func TestLinks(t *testing.T) {
	t.Chdir("../../..")
	links := 0
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && strings.Contains(" .git testdata bin dist runs node_modules .venv ", " "+d.Name()+" ") {
			return fs.SkipDir
		}
		pattern, base := pageInCode, "."
		switch ext := filepath.Ext(path); {
		case ext == ".md":
			pattern, base = markdownLink, filepath.Dir(path)
		case !slices.Contains(strings.Fields(".go .yaml .yml .py .tmpl .json .mk"), ext) && path != "Makefile":
			return nil
		}
		text, err := os.ReadFile(path)
		if !strings.HasSuffix(path, "_test.go") && bytes.Contains(text, []byte("citation.")) {
			text = citedPage.ReplaceAll(text, []byte(" docs/$1 "))
			text = citedFinding.ReplaceAll(text, []byte(" docs/findings.md#$1 "))
		}
		if pattern == pageInCode && !bytes.Contains(text, []byte("docs/")) { // much faster than the pattern
			return err
		}
		for _, m := range pattern.FindAllStringSubmatch(string(text), -1) {
			links++
			file, anchor, _ := strings.Cut(m[1], "#")
			target := filepath.Join(base, file)
			if file == "" {
				target = path
			}
			if _, err := os.Stat(target); err != nil || anchor != "" && !hasAnchor(target, anchor) {
				t.Errorf("%s: the link %s leads nowhere", path, m[1])
			}
		}
		return err
	})
	if err != nil || links == 0 {
		t.Errorf("found %d links: %v", links, err)
	}
}

// hasAnchor reports whether GitHub gives this anchor to one of the page's headings, or whether the page sets it in HTML.
func hasAnchor(page, anchor string) bool {
	text, _ := os.ReadFile(page)
	for _, m := range heading.FindAllStringSubmatch(string(text), -1) {
		if strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-") == anchor {
			return true
		}
	}
	return bytes.Contains(text, []byte(`<a id="`+anchor+`">`))
}

func TestReadmeIsShort(t *testing.T) {
	const maxLines = 120
	readme, err := os.ReadFile("../../../README.md")
	lines := strings.Count(string(readme), "\n")
	if err != nil || lines > maxLines {
		t.Errorf("README.md has %d lines; at most %d are allowed (%v)", lines, maxLines, err)
	}
}

// The README's commands run these files, so a reader who copies a suite from the README must get the same one.
func TestReadmeShowsWholeSuiteFiles(t *testing.T) {
	t.Chdir("../../..")
	readme, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"examples/suite.yaml", "examples/compare.yaml"} {
		suite, err := os.ReadFile(path)
		if err != nil || !strings.Contains(string(readme), "```yaml\n"+string(suite)+"```") {
			t.Errorf("README.md does not show %s as it is (%v)", path, err)
		}
	}
}

func TestIndexListsAllPages(t *testing.T) {
	t.Chdir("../../../docs")
	index, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, pattern := range []string{"*.md", "reference/*.md", "design/*.md"} {
		pages, _ := filepath.Glob(pattern)
		for _, page := range pages {
			if page != "README.md" && !strings.Contains(string(index), "("+page+")") {
				t.Errorf("docs/README.md has no link to %s", page)
			}
		}
	}
}
