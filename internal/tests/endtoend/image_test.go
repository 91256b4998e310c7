package endtoend_test

import (
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/docker/images"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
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
