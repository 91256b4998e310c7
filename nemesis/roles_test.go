package nemesis_test

import (
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/disk"
	"github.com/faultline-dev/faultline/nemesis/kill"
	"github.com/faultline-dev/faultline/nemesis/partition"
)

func TestEveryRoleGetsItsTurn(t *testing.T) {
	roles := []string{"a", "b", "c", "d", "e", "f", "g"}
	faults := []nemesis.Fault{kill.Fault().WithRoles(roles), partition.Fault().WithRoles(roles)}
	specs, err := nemesis.Parse(faults, "kill,partition", roles, nil)
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(50) {
		r := nemesis.Request{Faults: faults, Specs: specs, Nodes: len(roles), Seed: seed, Interval: time.Duration(seed%3) * time.Second}
		r.Time = r.TwoRounds()
		plan, err := nemesis.NewPlan(r)
		if err != nil {
			t.Fatal(err)
		}
		for _, role := range roles {
			if got := plan.Faults(); !slices.Contains(got, "kill:"+role) || !slices.Contains(got, "partition:"+role) {
				t.Fatalf("seed %d: the schedule spares %s: %v", seed, role, got)
			}
		}
	}
}

func TestFaultsNameServices(t *testing.T) {
	roles, nodes := []string{"main", "store"}, []string{"main", "store-1", "store-2"}
	faults := []nemesis.Fault{kill.Fault().WithRoles(roles), disk.Fault().WithRoles(roles)}
	if _, err := nemesis.Parse(faults, "kill:store,kill:store-2,disk:torn", nodes, map[string]string{"disk.on": "store"}); err != nil {
		t.Error(err)
	}
	if _, err := nemesis.Parse(faults, "kill:other", nodes, nil); err == nil {
		t.Error("an unknown service was accepted")
	}
}

func TestNumberedServicesShareAVariant(t *testing.T) {
	roles := []string{"etcd-1", "etcd-2", "patroni1", "patroni2", "proxy", "proxy1", "proxy2", "web1"}
	faults := []nemesis.Fault{kill.Fault().WithRoles(roles), disk.Fault().WithRoles(roles)}
	given := map[string]string{"disk.on": "etcd"}
	if _, err := nemesis.Parse(faults, "kill:patroni,kill:patroni2,disk:torn", roles, given); err != nil {
		t.Error(err)
	}
	for variant, want := range map[string][]string{"patroni": {"patroni1", "patroni2"}, "proxy": {"proxy"}, "web": nil} {
		if got := nemesis.SelectedRoles(variant, roles); !slices.Equal(got, want) {
			t.Errorf("%s selects %v, want %v", variant, got, want)
		}
	}
}
