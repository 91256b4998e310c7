//go:build !short

package bench

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/hunt/schedules"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/speed"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

const applications = "../../hunt/tests/testdata/operations/"

// BenchmarkOperations compares default hunts of applications with those of the binary FAULTLINE_BASE.
func BenchmarkOperations(b *testing.B) {
	binaries := [2]string{os.Getenv("FAULTLINE_BIN"), os.Getenv("FAULTLINE_BASE")}
	if binaries[1] == "" {
		b.Skip("make operation-speed runs this benchmark")
	}
	dockertest.Need(b)
	client := testlab.Python(b, applications+"requirements.txt") + " -B " + applications
	ratio := func(b *testing.B, system, program string, figure func(operationsHunt) float64) float64 {
		b.Helper()
		const rounds = 3 // the median drops one that has built an image
		var figures [2][]float64
		for round := range rounds {
			for turn := range binaries {
				i := (round + turn) % 2
				h := huntOperations(b, binaries[i], system, client+program)
				b.Logf("%s: %+v", []string{"this tree", "the release"}[i], h)
				figures[i] = append(figures[i], figure(h))
			}
		}
		return speed.MedianRatio(figures[0], figures[1])
	}
	b.Run("redis", func(b *testing.B) {
		rate := func(h operationsHunt) float64 { return float64(h.required) / h.requiredSeconds }
		got := ratio(b, "redis", "on_redis.py Sessions", rate)
		speed.AtLeast(b, "required schedules a second on Redis", 4, got, "x-release")
	})
	b.Run("django", func(b *testing.B) {
		got := ratio(b, "redis+postgres", "django_shop.py", func(h operationsHunt) float64 { return h.seconds })
		speed.AtMost(b, "time to the verdict on the Django shop", 1, got, "x-release")
	})
}

// An operationsHunt has the figures of a hunt. Its times include the starts of the stores and all serial runs.
type operationsHunt struct {
	required                 int
	requiredSeconds, seconds float64
}

func huntOperations(b *testing.B, binary, system, client string) (h operationsHunt) {
	b.Helper()
	b.Setenv("PYTHONPATH", filepath.Join(binary, "../../examples/client")) // each binary gets the helper of its tree
	args := []string{"hunt", "--system", system, "--client", client, "--runs", b.TempDir(), "--json"}
	began := time.Now()
	out, err := exec.CommandContext(b.Context(), binary, args...).Output()
	h.seconds = time.Since(began).Seconds()
	var result struct{ Operations schedules.Report }
	if err := errors.Join(err, json.Unmarshal(out, &result)); err != nil {
		b.Fatalf("%s is not valid: %v\n%.2000s", client, err, out)
	}
	for _, bound := range result.Operations.Bounds {
		if bound.Required {
			h.required += bound.Tried
		}
	}
	h.requiredSeconds = result.Operations.RequiredTook.Seconds()
	return h
}

// BenchmarkRegressionTest compares the whole hunt of the Django shop with the regression test for its race.
func BenchmarkRegressionTest(b *testing.B) {
	dockertest.Need(b)
	helpers, _ := filepath.Abs("../../../clients/helpers/python")
	b.Setenv("PYTHONPATH", helpers)
	lab := testlab.Lab()
	lab.Folder = b.TempDir()
	test := faultline.Test{System: "redis+postgres"}.WithSeed(0)
	test.Client = testlab.Python(b, applications+"requirements.txt") + " -B " + applications + "django_shop.py"
	seconds := func(only string) float64 {
		began := time.Now()
		s, err := lab.Hunt(b.Context(), test, faultline.Hunting{Only: only})
		if err != nil || s.Verdict != checker.Valid {
			b.Fatalf("%s: %v", s.Headline(), err)
		}
		return time.Since(began).Seconds()
	}
	const pair = "redeem,redeem"
	seconds(pair) // it builds the images
	whole, regression := seconds(""), seconds(pair)
	b.ReportMetric(whole, "whole-s")
	b.ReportMetric(regression, "regression-s")
	speed.AtMost(b, "regression test of the Django shop", 0.25, regression/whole, "of-whole")
}
