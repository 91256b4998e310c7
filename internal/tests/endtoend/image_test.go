package endtoend_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/docker/images"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestIntegrationImageHasTheKnownBugsOfItsVersion(t *testing.T) {
	builder := images.Builder{Engine: dockertest.Need(t), Images: redis.System().Startup.Images}
	image, err := builder.Ensure(t.Context(), "faultline/redis:7.0.15")
	if err != nil {
		t.Fatal(err)
	}
	_, _, folder := mustRun(t, faultline.Test{
		System: "redis", Image: image, Nemesis: "none", Time: time.Second,
		Options: map[string]string{"mode": "single"},
	}.WithSeed(0))
	recorded, err := folder.Test()
	ofThisVersion := func(r rundir.Risk) bool { return r.Reference == "redis/redis#12898" }
	if err != nil || !slices.ContainsFunc(recorded.About.Risks, ofThisVersion) {
		t.Errorf("the run of %q has the risks %+v; %v", recorded.Version, recorded.About.Risks, err)
	}
}

func TestImageIsAskedWithoutSettingsThatItMayLack(t *testing.T) {
	lab := testlab.Lab()
	parts := spec.Parts{Systems: lab.Systems, Workloads: lab.Workloads, Faults: lab.Faults, Environments: lab.Environments}
	test := spec.Test{System: "etcd", Image: "mine", Options: map[string]string{"catchup-entries": "5"}}
	j, ok := job.ToAskVersion(parts, test)
	if !ok || j.Test().Nodes != 1 || j.Test().Options["catchup-entries"] != "" {
		t.Errorf("the image is asked with %v, %v", j.Test(), ok)
	}
	for version, hasSetting := range map[string]bool{"3.4.23": false, "3.5.17": true} {
		parts.ImageVersion = version
		if j, err := job.Resolve(parts, test); (err == nil) != hasSetting || hasSetting && j.Test().Version != version {
			t.Errorf("an image of %s gives %v, %v", version, j.Test(), err)
		}
	}
}

func TestOnlyASeriesIsAskedForItsRelease(t *testing.T) {
	lab := testlab.Lab()
	parts := spec.Parts{Systems: lab.Systems, Workloads: lab.Workloads, Faults: lab.Faults, Environments: lab.Environments}
	for release, want := range map[string]bool{
		"redis 8": true, "redis 8.8": true, "redis 8.6.2": false, "redis ": false, "etcd 3.7": false,
		"postgres 18": true, "postgres 17.2": false, "postgres 15": false,
	} {
		system, version, _ := strings.Cut(release, " ")
		j, asks := job.ToAskVersion(parts, spec.Test{System: system, Version: version})
		if asks != want || asks && j.Test().Version != version {
			t.Errorf("%s: asked is %v", release, asks)
		}
	}
}

func TestIntegrationASeriesBecomesItsRelease(t *testing.T) {
	scope.Nightly(t)
	dockertest.Need(t)
	_, run, folder := mustRun(t, faultline.Test{
		System: "redis", Version: "7.4", Nemesis: "none", Time: time.Second, Options: map[string]string{"mode": "single"},
	}.WithSeed(0))
	recorded, err := folder.Test()
	ofEarlyReleases := func(r rundir.Risk) bool { return r.Reference == "redis/redis#13793" }
	if err != nil || !strings.HasPrefix(run.Version, "7.4.") || slices.ContainsFunc(recorded.About.Risks, ofEarlyReleases) {
		t.Errorf("the run of %q has the risks %+v; %v", run.Version, recorded.About.Risks, err)
	}
	if !strings.Contains(run.Reproduce, "--version "+run.Version) {
		t.Errorf("the command does not name the release: %s", run.Reproduce)
	}
}

func TestIntegrationTheSeriesOfAManifestBecomesItsRelease(t *testing.T) {
	scope.Nightly(t)
	dockertest.Need(t)
	const pod = "kind: Pod\nspec:\n  containers: [{name: db, image: 'redis:7-alpine', args: [--hz, '20']}]\n"
	path := filepath.Join(t.TempDir(), "pod.yaml")
	if err := os.WriteFile(path, []byte(pod), 0o600); err != nil {
		t.Fatal(err)
	}
	_, run, _ := mustRun(t, faultline.Test{System: "redis", Config: path, Nemesis: "none", Time: time.Second}.WithSeed(0))
	if !strings.HasPrefix(run.Version, "7.") {
		t.Errorf("got the release %q", run.Version)
	}
}

// On some hosts, the processes of a container may not signal each other.
func TestIntegrationZooKeeperBuildsWithoutSignals(t *testing.T) {
	scope.Nightly(t)
	builder := images.Builder{Engine: dockertest.Need(t), Images: zookeeper.System().Startup.Images}
	image, err := builder.Ensure(t.Context(), "faultline/zookeeper")
	if err != nil {
		t.Fatal(err)
	}
	const script = "kill() { return 1; }; busybox rm /opt/classes.jsa; . /opt/archive"
	out, err := exec.CommandContext(t.Context(), "docker", "run", "--rm", "--network=none", "--entrypoint=busybox", image,
		"sh", "-c", "busybox timeout 150 sh -c '"+script+"'; exit $?").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "no archive of classes") {
		t.Errorf("got %v: %s", err, out)
	}
}
