package client_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/examples/client"
)

// notCode matches comments, imports and empty lines.
var notCode = regexp.MustCompile(`(?m)^import \([^)]*\)\n|^[ \t]*(//|/\*\*|#|"""|import |from |package ).*\n|^\n`)

func TestLocksAreShortAndStandAlone(t *testing.T) {
	ours, err := os.ReadFile("../../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	for _, system := range []string{"redis", "zookeeper", "etcd", "postgres"} {
		for _, language := range []string{"python", "java", "go", "node"} {
			x, err := client.New(system, language)
			if system == "postgres" && (language == "java" || language == "go") {
				if err == nil || !strings.Contains(err.Error(), "expected python or node") {
					t.Errorf("postgres in %s: %v", language, err)
				}
				continue
			}
			if err != nil {
				t.Fatal(err)
			}
			code := notCode.ReplaceAllString(string(x.Files[x.Lock]), "")
			if n := strings.Count(code, "\n"); n > 20 || n < 10 {
				t.Errorf("%s in %s has %d lines of code; want 10 to 20:\n%s", system, language, n, code)
			}
			for name, content := range x.Files {
				if strings.Contains(string(content), "faultline-dev") {
					t.Errorf("%s in %s: %s depends on faultline's module", system, language, name)
				}
			}
			if _, driver, ok := strings.Cut(string(x.Files["go.mod"]), "require "); ok && !strings.Contains(string(ours), driver) {
				t.Errorf("%s pins %s, but is compiled with another version here", system, driver)
			}
		}
	}
}

func TestApplicationsStandAlone(t *testing.T) {
	for _, choice := range []string{"redis python", "redis java", "redis go", "redis node", "redis+postgres python"} {
		system, language, _ := strings.Cut(choice, " ")
		x, err := client.NewOperations(system, language)
		program := string(x.Files[x.Lock])
		if err != nil || !strings.Contains(program, "redeem") || strings.Contains(program, "faultline-dev") ||
			len(x.Files) != 3 {
			t.Errorf("%s: %v, with %d files:\n%s", choice, err, len(x.Files), program)
		}
	}
	for _, choice := range [][2]string{{"etcd", "python"}, {"redis", "rust"}, {"redis+postgres", "go"}} {
		_, err := client.NewOperations(choice[0], choice[1])
		if err == nil || !strings.Contains(err.Error(), "expected") {
			t.Errorf("%v: %v", choice, err)
		}
	}
}
