package faultline_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const module = "github.com/faultline-dev/faultline"

// rooms returns, for each top-level folder, the packages that it may depend on, directly or
// indirectly. The linter only checks direct imports.
func rooms() map[string]struct{ own, foreign []string } {
	return map[string]struct{ own, foreign []string }{
		// folder: allowed packages of this module, allowed foreign ones (besides the standard
		// library)
		"history":   {[]string{"history"}, nil},
		"options":   {[]string{"options"}, nil},
		"cluster":   {[]string{"cluster"}, []string{"golang.org/x/sys"}},
		"generator": {[]string{"generator", "history"}, nil},
		"checker":   {[]string{"checker", "history"}, []string{"github.com/anishathalye/porcupine", "golang.org/x/sync", "github.com/cockroachdb/datadriven", "github.com/pmezard/go-difflib"}}, // datadriven: checkertest
		"nemesis":   {[]string{"nemesis", "history", "generator", "cluster", "options", "internal/strictyaml"}, []string{"gopkg.in/yaml.v3", "go.yaml.in/yaml/v3", "github.com/goccy/go-yaml", "golang.org/x/sys"}},
		"workloads": {[]string{"workloads", "history", "generator", "checker", "options"}, []string{"github.com/anishathalye/porcupine", "golang.org/x/sync"}},
		"stores":    {[]string{"stores"}, []string{"golang.org/x/sys"}},
		"rundir":    {[]string{"rundir", "history", "checker"}, []string{"github.com/anishathalye/porcupine", "golang.org/x/sync"}},
		"reports":   {[]string{"reports", "rundir", "history", "checker"}, []string{"github.com/anishathalye/porcupine", "golang.org/x/sync"}},
	}
}

func TestRoomsImportOnlyDownwards(t *testing.T) {
	for room, may := range rooms() {
		if _, err := os.Stat(room); err != nil {
			t.Errorf("the folder %s does not exist: %v", room, err)
			continue
		}
		for _, dep := range deps(t, "./"+room+"/...") {
			if ours, ok := strings.CutPrefix(dep, module+"/"); ok {
				if !under(ours, may.own) {
					t.Errorf("%s imports %s, directly or indirectly; it may import %s", room, ours, strings.Join(may.own, ", "))
				}
				continue
			}
			if strings.Contains(strings.SplitN(dep, "/", 2)[0], ".") && !under(dep, may.foreign) {
				t.Errorf("%s imports %s, directly or indirectly, from outside the standard library", room, dep)
			}
		}
	}
}

// TestFacadeKnowsNoImplementation checks that programs link only the systems and environments that
// they name, apart from local processes.
func TestFacadeKnowsNoImplementation(t *testing.T) {
	for _, dep := range deps(t, ".", "./suites", "./shards", "./recorded", "./faultlinetest") {
		for _, banned := range []string{"github.com/spf13", "github.com/testcontainers", "github.com/moby", "go.etcd.io", "k8s.io", module + "/docker", module + "/sim", module + "/stores", module + "/cmd"} {
			if strings.HasPrefix(dep, banned) {
				t.Errorf("the root package imports %s, directly or indirectly", dep)
			}
		}
	}
}

func TestPodsKnowNoEnvironment(t *testing.T) {
	for _, dep := range deps(t, "./pods/...") {
		if under(dep, []string{"github.com/moby/moby", "k8s.io", module + "/docker", module + "/kubernetes"}) {
			t.Errorf("pods imports %s, directly or indirectly", dep)
		}
	}
}

// TestCataloguesAreWhole checks that every package of a catalogue is in its list.
func TestCataloguesAreWhole(t *testing.T) {
	for room, kits := range map[string][]string{
		"workloads": {"all"},
		"clients":   {"all", "clienttest", "bundled", "systemfile"},
		"nemesis":   {"all", "nemesistest", "planfile", "custom"},
	} {
		list, err := os.ReadFile(filepath.Join(room, "all", "all.go"))
		if err != nil {
			t.Error(err)
			continue
		}
		folders, err := os.ReadDir(room)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range folders {
			if !f.IsDir() || under(f.Name(), kits) || f.Name() == "internal" || f.Name() == "testdata" {
				continue
			}
			if !strings.Contains(string(list), `"`+module+"/"+room+"/"+f.Name()+`"`) {
				t.Errorf("%s/%s is not in %s/all: add it", room, f.Name(), room)
			}
		}
	}
}

func under(path string, roots []string) bool {
	for _, r := range roots {
		if path == r || strings.HasPrefix(path, r+"/") {
			return true
		}
	}
	return false
}

func deps(t *testing.T, patterns ...string) []string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", append([]string{"list", "-deps"}, patterns...)...).Output()
	if err != nil {
		t.Fatalf("go list -deps %v: %v", patterns, err)
	}
	return strings.Fields(string(out))
}

// Each test that SECURITY.md names as a proof exists.
func TestSecurityClaimsHaveTests(t *testing.T) {
	page, err := os.ReadFile("SECURITY.md")
	if err != nil {
		t.Fatal(err)
	}
	tests := map[string]bool{}
	err = filepath.WalkDir(".", func(path string, _ os.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		b, err := os.ReadFile(path)
		for _, m := range regexp.MustCompile(`(?m)^func (Test\w+)`).FindAllSubmatch(b, -1) {
			tests[string(m[1])] = true
		}
		return err
	})
	named := regexp.MustCompile("`(Test\\w+)`").FindAllSubmatch(page, -1)
	if err != nil || len(named) == 0 {
		t.Fatalf("%d tests are named; %v", len(named), err)
	}
	for _, m := range named {
		if !tests[string(m[1])] {
			t.Errorf("SECURITY.md names %s, which does not exist", m[1])
		}
	}
}
