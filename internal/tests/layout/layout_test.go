// Package layout_test checks which packages exist, and what each may import.
package layout_test

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
)

const (
	module = "github.com/faultline-dev/faultline"
	root   = "../../.."
)

// order lists the folders from the bottom. A package may import those of its own folder and of earlier ones.
var order = []string{
	"options", "internal/base", "history", "cluster", "internal/stores", "checker", "workloads", "nemesis", "clients",
	"docker", "reports", "internal/run", "internal/explain", "internal/hunt", ".", "internal/env", "internal/suites",
	"all", "faultlinetest", "faultlinetc", "examples", "cmd", "internal/tests", "internal/tools",
}

// placeOf returns the index of a package's folder in order, or -1.
func placeOf(pkg string) int {
	return slices.IndexFunc(order, func(folder string) bool { return matches(pkg, folder+"/...") })
}

func TestImportsPointDownwards(t *testing.T) {
	for _, p := range packages(t) {
		if placeOf(p.ImportPath) < 0 {
			t.Errorf("%s is in none of the folders %q", p.ImportPath, order)
			continue
		}
		for _, imported := range p.Imports {
			if ours, ok := local(imported); ok && placeOf(ours) > placeOf(p.ImportPath) {
				t.Errorf("%s must not import %s, which is above it", p.ImportPath, ours)
			}
		}
	}
}

// TestStoresShareNoCode checks that a bug in shared code cannot affect both a store and its checkers.
func TestStoresShareNoCode(t *testing.T) {
	for _, p := range packages(t) {
		for _, dep := range p.Deps {
			if ours, ok := local(dep); ok && matches(p.ImportPath, "internal/stores/...") && !matches(ours, "internal/stores/...") {
				t.Errorf("%s imports %s, directly or indirectly", p.ImportPath, ours)
			}
		}
	}
}

// TestTheRunnerKnowsNoCrashModel checks that crash states reach the runner and the judge only as procedures. The
// layers keep them from the searches.
func TestTheRunnerKnowsNoCrashModel(t *testing.T) {
	unseen := map[string]bool{"internal/run/runner": true, "internal/run/judge": true}
	for _, p := range packages(t) {
		// Only direct imports count, since a job can carry a crash state.
		if unseen[p.ImportPath] && slices.Contains(p.Imports, module+"/cluster/crashfs") {
			t.Errorf("%s must not import cluster/crashfs", p.ImportPath)
		}
		delete(unseen, p.ImportPath)
	}
	for missing := range unseen {
		t.Errorf("there is no package %s", missing)
	}
}

// matches takes a list of patterns. "x" is a package, "x/..." includes those below it, "..." is every package, and a
// leading "-" excludes. The last match counts.
func matches(pkg, patterns string) (match bool) {
	for pattern := range strings.FieldsSeq(patterns) {
		pattern, excluded := strings.CutPrefix(pattern, "-")
		folder, below := strings.CutSuffix(pattern, "/...")
		if pattern == "..." || pkg == folder || below && strings.HasPrefix(pkg, folder+"/") {
			match = !excluded
		}
	}
	return match
}

// local returns the folder of a package of this module. Other paths are returned unchanged.
func local(pkg string) (string, bool) {
	if pkg == module {
		return ".", true
	}
	return strings.CutPrefix(pkg, module+"/")
}

type goPackage struct {
	ImportPath             string // relative to the module
	Name                   string
	GoFiles, Imports, Deps []string
}

// listing runs once for all tests, since it reads over a thousand packages.
var listing = sync.OnceValues(func() ([]byte, error) {
	cmd := exec.Command("go", "list", "-json=ImportPath,Name,GoFiles,Imports,Deps", module+"/...")
	cmd.Stderr = os.Stderr
	return cmd.Output()
})

func packages(t *testing.T) (all []goPackage) {
	t.Helper()
	out, err := listing()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var p goPackage
		if err := d.Decode(&p); err != nil {
			t.Fatal(err)
		}
		p.ImportPath, _ = local(p.ImportPath)
		all = append(all, p)
	}
	return all
}
