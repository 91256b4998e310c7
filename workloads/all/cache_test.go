package all_test

import (
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/cache"
	"github.com/faultline-dev/faultline/workloads/generator"
)

func TestAHighRateAddsOnlyGets(t *testing.T) {
	w, err := cache.Workload().Make(workloads.Params{
		Options: options.Values{"ttl": "400ms", "ops-per-key": "120"}, Keys: 1, Rate: 1000,
		Opened: clientprogram.Unconnected("get", "set", "delete"),
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, reached := range []int{1000, 100} {
		count := map[string]int{}
		main := generator.Main(4*time.Second, float64(reached), 1, w.Main)
		for _, e := range generator.Simulate(main, 4, 1, 100_000, generator.Perfect) {
			if e.Type == history.OK {
				count[e.F]++
			}
		}
		if count["get"]+count["set"]+count["delete"] < 3*reached || count["set"] < 30 || count["set"] > 70 {
			t.Errorf("%v; want almost %d operations, with about 50 sets", count, 4*reached)
		}
	}
}
