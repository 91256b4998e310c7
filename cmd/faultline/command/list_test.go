package command

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/reports/render"
)

func TestListShowsAllCheckers(t *testing.T) {
	env, _ := quiet()
	listed := env.checkerEntries()
	files, err := filepath.Glob("../../../checker/*/*.go")
	if err != nil || len(files) == 0 {
		t.Fatalf("found %d files: %v", len(files), err)
	}
	for _, path := range slices.DeleteFunc(files, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`checker\.Func\("([^"]+)"`).FindAllSubmatch(text, -1) {
			if !slices.ContainsFunc(listed, func(e entry) bool { return e.Name == string(m[1]) }) {
				t.Errorf("`faultline list checkers` lacks the checker %s in %s", m[1], path)
			}
		}
	}
}

// TestConformanceSuite checks that the generated suite is valid, and that it contains the overrides
// of systems and workloads.
func TestSuitesForUsersStandApart(t *testing.T) {
	out := listing{name: "suites"}.overview(suiteEntries()).Text(render.Log())
	users, own, _ := strings.Cut(out, "These suites test faultline itself")
	if !strings.Contains(users, "\nredis ") || strings.Contains(users, "\nci ") || !strings.Contains(own, "\n  ci ") {
		t.Errorf("got\n%s", out)
	}
	for _, e := range suiteEntries() {
		if e.Doc == "" {
			t.Errorf("the suite %s has no description", e.Name)
		}
	}
}

func TestConformanceSuite(t *testing.T) {
	env, out := quiet()
	if err := env.printMatrix(false, suiteOfAll); err != nil {
		t.Fatal(err)
	}
	s, err := suites.Read(out, "conformance.yaml")
	if err = cmp.Or(err, s.Validate(env.Lab)); err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(s.Cases, func(c suites.Case) bool {
		return c.Test.System == "cassandra" && c.Test.Rate == 10 && c.Test.Options["timeout"] == "5s" && c.Test.Options["hold"] == "300ms"
	}) {
		t.Error("no case has the overrides of both cassandra and lock")
	}
}

func TestCheckersHaveTheNamesOfTheResults(t *testing.T) {
	for stored, shown := range map[string]string{"power": "coverage", "ladder": "models"} {
		for _, name := range []string{stored, shown} {
			text, _ := printed("list", "checkers", name)
			asJSON, _ := printed("list", "checkers", name, "--json")
			if !strings.HasPrefix(text, shown+"  ") || !strings.Contains(asJSON, `"name": "`+stored+`"`) {
				t.Errorf("%s: got %s and %s", name, text, asJSON)
			}
		}
	}
}
