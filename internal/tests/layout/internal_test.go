package layout_test

import (
	"slices"
	"strings"
	"testing"
)

// layers orders the folders under internal/. A package may import those of its own folder and of earlier lines. It
// belongs to the longest name that is a prefix of its path.
func layers() []string {
	return []string{
		"base",
		"facts exit crashfs userbuild contents",
		"checkers network containers compose",
		"verdict opinion sequence",
		"engine/rounds engine/reduce engine/explore",
		"engine/gate",
		"engine/intercept",
		"engine/culprit",
		"engine/speed engine/paths engine/leaders engine/cacheprobe engine/planted engine/findings engine/classify",
		"engine/spec engine/service",
		"engine/swarm",
		"engine/job",
		"engine/judge engine/override",
		"engine/runner",
		"engine/examine",
		"engine/preflight engine/shrink engine/search engine/deployment",
		"engine/hunt",
		"tests",
		"tools",
	}
}

// folderOf returns the name in layers to which a package under internal/ belongs, and its line, or -1.
func folderOf(pkg string) (folder string, line int) {
	line = -1
	for i, names := range layers() {
		for name := range strings.FieldsSeq(names) {
			if matches(pkg, "internal/"+name+"/...") && len(name) > len(folder) {
				folder, line = name, i
			}
		}
	}
	return folder, line
}

func TestInternalImportsPointDownwards(t *testing.T) {
	for _, p := range packages(t) {
		folder, line := folderOf(p.ImportPath)
		if line < 0 && strings.HasPrefix(p.ImportPath, "internal/") {
			t.Errorf("%s is in no layer", p.ImportPath)
		}
		for _, imported := range p.Imports {
			ours, _ := local(imported)
			other, otherLine := folderOf(ours)
			isForTests := slices.Contains([]string{"tests", "tools"}, other)
			switch {
			case line < 0 && isForTests && !strings.HasSuffix(p.ImportPath, "test"):
				t.Errorf("%s is a part of the product, and must not import %s", p.ImportPath, ours)
			case line >= 0 && other != folder && otherLine >= line:
				t.Errorf("%s must not import %s, which is in no earlier layer", p.ImportPath, ours)
			}
		}
	}
}
