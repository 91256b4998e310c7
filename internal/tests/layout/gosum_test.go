package layout_test

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestOurTestsAddNothingToAUsersGoSum guards against a habit of `go mod tidy`: it follows the tests of each package that
// a user imports, directly or not, and with any build tags. So these tests may use only the modules that the user
// needs anyway. Any other test belongs in a folder "tests" beside its package.
func TestOurTestsAddNothingToAUsersGoSum(t *testing.T) {
	t.Chdir(root)
	code, tests := importsBySource(t)
	for _, also := range []string{
		"faultlinetc", "faultlinetest", "clients/redis", "clients/etcd", "clients/zookeeper", "clients/postgres", "workloads/register",
	} {
		if len(code[also]) == 0 {
			t.Errorf("there is no package %s", also)
		}
		needed := reachable(code, "faultlinetc", also)
		for pkg := range needed {
			for _, imported := range tests[pkg] {
				for dep := range reachable(code, imported) {
					if _, isOurs := code[dep]; !isOurs && !needed[dep] {
						t.Errorf("the tests of %s import %s, so the users of %s get %s", pkg, imported, also, dep)
					}
				}
			}
		}
		if t.Failed() {
			return // the other packages would repeat the same errors
		}
	}
}

// reachable returns the given packages, and all packages and modules that they import, directly or not.
func reachable(imports map[string][]string, from ...string) map[string]bool {
	seen := map[string]bool{}
	for len(from) > 0 {
		pkg := from[0]
		from = from[1:]
		if !seen[pkg] {
			seen[pkg] = true
			from = append(from, imports[pkg]...)
		}
	}
	return seen
}

// importsBySource returns, for each folder, our packages and the other modules that its code and its tests import.
// Unlike `go list`, it reads the files of all platforms and build tags.
func importsBySource(t *testing.T) (code, tests map[string][]string) {
	t.Helper()
	modules := requiredModules(t)
	code, tests = map[string][]string{}, map[string][]string{}
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && slices.Contains([]string{".git", "bin", "examples"}, path) {
			return fs.SkipDir
		}
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.Contains(path, "/testdata/") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		imports, folder := code, filepath.Dir(path)
		if strings.HasSuffix(path, "_test.go") {
			imports = tests
		}
		list := imports[folder]
		for _, spec := range file.Imports {
			imported := strings.Trim(spec.Path.Value, `"`)
			contains := func(module string) bool { return matches(imported, module+"/...") }
			if ours, isOurs := local(imported); isOurs {
				list = append(list, ours)
			} else if i := slices.IndexFunc(modules, contains); i >= 0 {
				list = append(list, modules[i])
			}
		}
		slices.Sort(list)
		imports[folder] = slices.Compact(list)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return code, tests
}

// requiredModules returns the modules in go.mod, each before those whose paths are prefixes of its own.
func requiredModules(t *testing.T) (paths []string) {
	t.Helper()
	text, err := os.ReadFile("go.mod")
	if err != nil {
		t.Fatal(err)
	}
	for _, match := range regexp.MustCompile(`(?m)^\t(\S+) v`).FindAllSubmatch(text, -1) {
		paths = append(paths, string(match[1]))
	}
	slices.Sort(paths)
	slices.Reverse(paths)
	return paths
}
