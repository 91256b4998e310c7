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

func TestListHasOneLineForEachSystem(t *testing.T) {
	env, out := quiet()
	var hint strings.Builder
	env.Stderr = &hint
	if code := Main([]string{"list", "systems"}, env); code != 0 || !strings.Contains(hint.String(), "faultline list systems etcd") {
		t.Errorf("got the exit code %d and the hint %q", code, hint.String())
	}
	const width = 100
	onTerminal := overviewOf(env.systemEntries(), width).Text(render.Screen{Width: width})
	for _, text := range []string{out.String(), onTerminal} {
		if strings.Count(text, "\n") != len(env.Systems) {
			t.Errorf("%d systems have the list\n%s", len(env.Systems), text)
		}
	}
}

func TestAdvancedOptionsStandApart(t *testing.T) {
	env, _ := quiet()
	for _, e := range slices.Concat(env.runEntries(), env.systemEntries(), env.workloadEntries(), env.faultEntries()) {
		for _, width := range []int{0, 100} {
			text := detailsOf([]entry{e}, width).Text(render.Screen{Width: width})
			usual, advanced, _ := strings.Cut(text, "Advanced options")
			for _, o := range e.Options {
				usage := "--opt " + o.Name + "="
				if strings.Contains(usual, "  "+usage) == o.Advanced || strings.Contains(advanced, "  "+usage) != o.Advanced {
					t.Errorf("%s is in the wrong part of\n%s", usage, text)
				}
			}
		}
		for _, o := range e.Options {
			if o.Advanced && o.Promises != nil {
				t.Errorf("the option %s decides what %s promises, so users must see it first", o.Name, e.Name)
			}
		}
	}
}

func TestPipesGetOneLineForEachOption(t *testing.T) {
	for command, want := range map[string]string{
		"list options":      "\n  --opt timeout=duration  time limit of an operation (default 1s)\n",
		"list faults":       "\n  partition:leader  the leader is isolated\n",
		"list workloads":    "\n  --opt read=int  relative frequency of reads (default 2)\n",
		"list systems etcd": "\n  --opt reads=linearizable|serializable|local  linearizable reads are confirmed by a quorum; serializable (or local) reads ",
	} {
		if text, _ := printed(strings.Fields(command)...); !strings.Contains(text, want) {
			t.Errorf("%s lacks %q:\n%s", command, want, text)
		}
	}
}

func TestSuitesForUsersStandApart(t *testing.T) {
	out, _ := printed("list", "suites")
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

// TestConformanceSuite checks that the generated suite is valid, and that it contains the overrides
// of systems and workloads.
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
