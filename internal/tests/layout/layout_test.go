// Package layout_test checks which packages exist, and what each may import.
package layout_test

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
)

const (
	module = "github.com/faultline-dev/faultline"
	root   = "../../.."
)

// A rule says what the packages of a folder may depend on, directly or indirectly, besides the
// standard library and that folder. Both fields are lists of patterns. "x" is a package, "x/..."
// includes those below it, "..." is every package, and a leading "-" excludes. The last match counts.
type rule struct{ own, foreign string }

const (
	small = "golang.org/x/... "
	// light excludes command lines, container engines, Kubernetes and the drivers of databases.
	light = "... -github.com/spf13/... -github.com/testcontainers/... -github.com/moby/... -k8s.io/... -go.etcd.io/... " +
		"-github.com/redis/... -github.com/jackc/... -github.com/twmb/... -github.com/nats-io/... -github.com/apache/... " +
		"-github.com/go-sql-driver/... -github.com/go-zookeeper/... -github.com/compose-spec/... " + pgproto
	// pgproto is the codec of PostgreSQL's messages, without the driver.
	pgproto = "github.com/jackc/pgx/v5/pgproto3 github.com/jackc/pgx/v5/internal/pgio " +
		"github.com/jackc/pgx/v5/internal/iobufpool "
	// engines is light with the clients of container engines.
	engines   = light + "github.com/testcontainers/... github.com/moby/... "
	checkers  = "history history/revision checker/... "
	porcupine = small + "github.com/anishathalye/porcupine/... "
	// systems is package clients, which defines a system, with what it imports.
	systems = "history history/revision options cluster cluster/local clients "
	// interfaces is what a Lab needs. It has no system, workload, fault or environment, apart from
	// what a user's file declares and local processes, so programs link only those that they name.
	interfaces = systems + checkers + "generator workloads nemesis nemesis/custom nemesis/planfile clients/systemfile rundir reports/... "
	lab        = interfaces + ". "
	everything = "... -cmd/..."
)

// rules has a rule for each folder. A package follows the rule of the nearest folder above it.
// What a package under internal/ imports counts for its importer. The function layers orders these packages.
var rules = map[string]rule{
	"history":                 {"", ""},
	"options":                 {"", ""},
	"cluster":                 {"", small},
	"stores":                  {"", small},
	"examples":                {everything, "..."},
	"generator":               {"history", ""},
	"checker":                 {"history", porcupine + "github.com/cockroachdb/datadriven/... github.com/pmezard/go-difflib/..."}, // for checkertest
	"nemesis":                 {"history options cluster cluster/local", small + "go.yaml.in/yaml/v3"},
	"workloads":               {checkers + "generator options", porcupine},
	"rundir":                  {checkers, porcupine},
	"reports":                 {checkers + "rundir", porcupine},
	"clients":                 {systems, "... -github.com/spf13/... -github.com/moby/... -k8s.io/..."},
	"clients/clienttest":      {systems + "docker/... pods/...", "..."},
	"sim":                     {systems + "stores/...", small},
	"pods":                    {systems, light},
	"docker":                  {systems + "pods/...", "... -k8s.io/..."},
	"existing":                {systems + "pods/... docker/images", "... -k8s.io/..."},
	"kubernetes":              {lab + "pods/... docker/images existing", "..."},
	"doctor":                  {systems + "nemesis docker/... pods/... sim stores/...", "... -k8s.io/..."},
	".":                       {interfaces, light},
	"recorded":                {lab, light},
	"suites":                  {lab, light},
	"shards":                  {lab + "suites", light},
	"faultlinetest":           {lab + "nemesis/...", light},
	"faultlinetc":             {lab + "nemesis/... workloads/lock clients/helpers/... faultlinetest pods/... existing docker/images", engines},
	"reference":               {lab + "workloads/... nemesis/... sim stores/...", light},
	"all":                     {everything, "..."},
	"cmd":                     {"...", "..."},
	"internal/base":           {"options", light},
	"internal/facts":          {"history", ""},
	"internal/checkers":       {checkers, porcupine},
	"internal/exit":           {"history checker", ""},
	"internal/userbuild":      {systems, small},
	"internal/contents":       {systems, small},
	"internal/crashfs":        {"", ""},
	"internal/network":        {"cluster pods/agent", "... -github.com/spf13/... -github.com/moby/... -k8s.io/..."},
	"internal/containers":     {systems + "pods/...", engines},
	"internal/compose":        {systems, light + "github.com/compose-spec/..."},
	"internal/verdict":        {checkers + "rundir", porcupine},
	"internal/opinion":        {checkers + "rundir", porcupine},
	"internal/sequence":       {checkers + "rundir reports/plain", porcupine},
	"internal/engine":         {interfaces, light},
	"internal/engine/planted": {systems + "stores/...", small},
	"internal/tests":          {"...", "..."},
	"internal/tools":          {"...", "..."},
}

func TestImportsPointDownwards(t *testing.T) {
	used := map[string]bool{}
	for _, p := range packages(t) {
		folder := p.ImportPath
		for _, ok := rules[folder]; !ok && strings.Contains(folder, "/"); _, ok = rules[folder] {
			folder = path.Dir(folder)
		}
		may, ok := rules[folder]
		if !ok {
			t.Errorf("%s has no rule: add one for the folder %s", p.ImportPath, folder)
			continue
		}
		used[folder] = true
		top, _, _ := strings.Cut(folder, "/")
		for _, dep := range p.Deps {
			first, _, _ := strings.Cut(dep, "/")
			switch ours, ok := local(dep); {
			case ok && (isInternal(ours) || matches(ours, top+"/...") || matches(ours, may.own)):
			case !ok && (!strings.Contains(first, ".") || matches(dep, may.foreign)):
			default:
				t.Errorf("%s imports %s, directly or indirectly, which the rule for %q does not allow", p.ImportPath, ours, folder)
			}
		}
	}
	for folder := range rules {
		if !used[folder] {
			t.Errorf("the rule for %q applies to no package", folder)
		}
	}
}

// TestStoresShareNoCode checks that a bug in shared code cannot affect both a store and its checkers.
func TestStoresShareNoCode(t *testing.T) {
	for _, p := range packages(t) {
		for _, dep := range p.Deps {
			if ours, ok := local(dep); ok && matches(p.ImportPath, "stores/...") && !matches(ours, "stores/...") {
				t.Errorf("%s imports %s, directly or indirectly", p.ImportPath, ours)
			}
		}
	}
}

// TestTheRunnerKnowsNoCrashModel checks that crash states reach the runner and the judge only as procedures. The
// layers keep them from the searches.
func TestTheRunnerKnowsNoCrashModel(t *testing.T) {
	unseen := map[string]bool{"internal/engine/runner": true, "internal/engine/judge": true}
	for _, p := range packages(t) {
		// Only direct imports count, since a job can carry a crash state.
		if unseen[p.ImportPath] && slices.Contains(p.Imports, module+"/internal/crashfs") {
			t.Errorf("%s must not import internal/crashfs", p.ImportPath)
		}
		delete(unseen, p.ImportPath)
	}
	for missing := range unseen {
		t.Errorf("there is no package %s", missing)
	}
}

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

func isInternal(pkg string) bool { return slices.Contains(strings.Split(pkg, "/"), "internal") }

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
