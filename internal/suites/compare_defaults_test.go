package suites

import (
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

func TestOwnComparisonHasTheTestsOfModels(t *testing.T) {
	t.Parallel()
	models, err := Open("models")
	if err != nil {
		t.Fatal(err)
	}
	own := read(t, `name: mine
compare: true
defaults: {on: docker}
runs:
  - {name: "etcd, serializable reads", system: etcd, opts: {reads: serializable}}
  - {name: Redis Sentinel, system: redis, version: 8.8.0, opts: {mode: sentinel}}
  - {name: Redis Cluster, system: redis, version: 8.8.0, opts: {mode: cluster}}
`)
	if err := own.Validate(testlab.Lab()); err != nil || own.Description == "" {
		t.Fatalf("%v, description %q", err, own.Description)
	}
	for i, needs := range []string{"opt=move=on-request", "opt=follow=500ms", "nodes=6"} {
		c := own.Cases[i]
		same := models.Cases[slices.IndexFunc(models.Cases, func(m Case) bool { return m.Name == c.Name })]
		if !slices.Equal(c.Given(), same.Given()) || !slices.Contains(c.Given(), needs) || c.Test.Plan == "" || c.Of != 2 || !c.Expect.Any {
			t.Errorf("%s has %q, %d runs and expects %s; want %q with %s", c.Name, c.Given(), c.Of, c.Expect, same.Given(), needs)
		}
	}
}

func TestAFileOverridesTheDefaultsOfAComparison(t *testing.T) {
	t.Parallel()
	s := read(t, "{name: s, compare: true, defaults: {rate: 50, repeat: 1}, runs: [{system: etcd, nodes: 5, expect: valid, opts: {move: never}}]}")
	c := s.Cases[0]
	if c.Name != "etcd 5" || c.Test.Rate != 50 || c.Of != 1 || c.Expect.Any || c.Test.Options["move"] != "never" || c.Test.Keys != 20 {
		t.Errorf("%s has %q, %d runs and expects %s", c.Name, c.Given(), c.Of, c.Expect)
	}
	if err := s.Validate(testlab.Lab()); err != nil {
		t.Error(err)
	}
}

func TestACaseWithItsOwnTestGetsNoDefaults(t *testing.T) {
	t.Parallel()
	for _, own := range []string{
		"nemesis: kill", "plan: [{fault: kill, at: 1s, for: 1s}]", "workload: lock", "bug: stale-read", "interval: 2s",
		"opts: {partition.interval: 2s}", "client: ./mine", `nodes: "n1=127.0.0.1:6379"`,
	} {
		compared := read(t, "{name: s, compare: true, runs: [{"+own+"}]}")
		c, plain := compared.Cases[0], read(t, "{name: s, runs: [{"+own+"}]}").Cases[0]
		if !slices.Equal(c.Given(), plain.Given()) || c.Of != 1 || c.Expect.Any || compared.Description != "" {
			t.Errorf("with %s, the case has %q, %d runs and expects %s", own, c.Given(), c.Of, c.Expect)
		}
	}
}

func TestAnErrorNamesTheScheduleOfAComparisonIfThatIsItsCause(t *testing.T) {
	t.Parallel()
	for fields, isCause := range map[string]bool{
		"system: etcd, nodes: 2":              true,
		"system: etcd, time: 5s":              true,
		"system: redis, opts: {mode: single}": true,
		"system: etcd, opts: {raeds: local}":  false,
	} {
		err := read(t, "{name: s, compare: true, runs: [{"+fields+"}]}").Validate(testlab.Lab())
		if err == nil || strings.Contains(err.Error(), "give it `nemesis` or `plan`") != isCause {
			t.Errorf("%s: %v", fields, err)
		}
	}
}
