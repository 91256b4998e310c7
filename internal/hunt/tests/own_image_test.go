package tests_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients/postgres"
	"github.com/faultline-dev/faultline/docker/images"
	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

func TestIntegrationOwnImageOfOneStore(t *testing.T) {
	if s, err := huntInOwnImage(t, "items"); err != nil || s.Verdict != checker.Valid {
		t.Errorf("%s: %v", s.Headline(), err)
	}
}

func TestIntegrationAFailingInitScriptIsQuoted(t *testing.T) {
	s, err := huntInOwnImage(t, "typo")
	var text strings.Builder
	fmt.Fprint(&text, err, s.WriteText(&text))
	if s.Verdict == checker.Valid && err == nil || !strings.Contains(text.String(), `"typo"`) {
		t.Error(text.String())
	}
}

// huntInOwnImage uses an image whose second script fills a table.
func huntInOwnImage(t *testing.T, table string) (hunt.Summary, error) {
	t.Helper()
	builder := images.Builder{Engine: dockertest.Need(t), Images: postgres.System().Startup.Images}
	base, err := builder.Ensure(t.Context(), "faultline/postgres")
	if err != nil {
		t.Fatal(err)
	}
	const image = "own-image-test/postgres"
	build := exec.CommandContext(t.Context(), "docker", "build", "--build-arg", "BASE="+base,
		"--build-arg", "TABLE="+table, "-t", image, "testdata/own-image")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	t.Cleanup(func() { _ = exec.Command("docker", "rmi", image).Run() })
	helpers, _ := filepath.Abs("../../../clients/helpers/python")
	t.Setenv("PYTHONPATH", helpers)
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	test := faultline.Test{System: "redis+postgres", Version: "redis=7.0.15", Image: "postgres=" + image}.WithSeed(0)
	test.Client = testlab.Python(t, "testdata/operations/requirements.txt") + " -B testdata/own-image/items.py"
	return lab.Hunt(t.Context(), test, faultline.Hunting{Only: "add"})
}

func TestEachStoreIsNamedForItsVersion(t *testing.T) {
	for _, c := range []struct{ system, version, want string }{
		{"redis+postgres", "redis=8.8.0,postgres=18.6", "<nil>"},
		{"redis+postgres", "8.8.0", "as in redis=…,postgres=…"},
		{"redis+postgres", "etcd=3.6.16", "as in redis=…,postgres=…"},
		{"redis+postgres", "redis=8.8.0,redis=7.4.7", "names redis twice"},
		{"redis", "redis=8.8.0", "only one store"},
	} {
		test := faultline.Test{System: c.system, Version: c.version, Workload: "cache-aside", Nemesis: "none"}.WithSeed(0)
		if _, err := testlab.Lab().Resolve(test); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %s", c.version, err, c.want)
		}
	}
}
