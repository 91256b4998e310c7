package faultlinetc

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	tc "github.com/testcontainers/testcontainers-go"

	"github.com/faultline-dev/faultline/clients"
	helper "github.com/faultline-dev/faultline/clients/helpers/go/faultline"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// These systems stand for those of the folder clients, whose drivers would get into each user's go.sum.
var redis, etcd = systemOf("redis", false), systemOf("etcd", true)

func systemOf(name string, majorityServes bool) (s clients.System) {
	url := func(address string, _ clients.Access) string { return name + "://" + address }
	s.Name, s.Promises.MajorityServes = name, majorityServes
	s.Drivers.Stores = []clients.Store{{Name: name, URL: url}}
	return s
}

func storeOf(id string, s clients.System) Store {
	return Store{Container: &tc.DockerContainer{ID: id}, System: s}
}

func TestStoresAreServersOfOneSystemOrOfDifferentOnes(t *testing.T) {
	a, b, member := storeOf("a", redis), storeOf("b", redis), storeOf("c", etcd)
	withPassword := b
	withPassword.Password = "secret"
	for want, stores := range map[string][]Store{
		"2 <nil>":                   {a, b},
		"1 <nil>":                   {a, member},
		"at least one":              nil,
		"store 2 has no Container":  {a, {System: redis}},
		"store 1 needs the System":  {storeOf("a", clients.System{})},
		"store 2 is given twice":    {a, a},
		"one server of each system": {a, b, member},
		"the same User":             {a, withPassword},
	} {
		if got := fmt.Sprint(countNodes(stores)); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestMembersAreOneEntryOfServers(t *testing.T) {
	at := helper.Cluster{Addresses: []string{"a:1", "b:1"}, URL: "http://a:1,http://b:1"}
	for _, c := range []struct {
		system clients.System
		want   Servers
	}{
		{etcd, Servers{"etcd": {"a:1,b:1", "http://a:1,http://b:1"}}},
		{redis, Servers{"redis": {"a:1", "redis://a:1"}, "redis2": {"b:1", "redis://b:1"}}},
	} {
		s := setup{nodes: 2, stores: []Store{storeOf("a", c.system), storeOf("b", c.system)}}
		if got := s.servers(at); !maps.Equal(got, c.want) {
			t.Errorf("got %v, want %v", got, c.want)
		}
	}
}

func TestSentinelsAreOneEntryOfServers(t *testing.T) {
	at := helper.Cluster{Addresses: []string{"", "b:1", "c:1"}, Sentinels: []string{"a:2", "", "c:2"}}
	s := setup{nodes: 3, stores: []Store{storeOf("a", redis)}}
	want := Servers{"redis": {"b:1", "redis://b:1"}, "redis2": {"c:1", "redis://c:1"}, "sentinel": {Address: "a:2,c:2"}}
	if got := s.servers(at); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestRunRepeatsTheWorstRestartDuringAHold(t *testing.T) {
	fault := func(name string, targets ...string) rundir.Fault {
		return rundir.Fault{Fault: name, Targets: targets, Bit: true, End: time.Second}
	}
	powerCut := fault("disk", "n1", "n2")
	powerCut.Evidence = evidence.Facts{Disk: "torn"}.Into(nil)
	all := fault("restart", "n1", "n2", "n3")
	var system clients.System
	system.Startup.Roles = rolesOf([]cluster.Node{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}, {Name: "n4", Backend: true}})
	for want, faults := range map[string][]rundir.Fault{
		`"kill", targets: [n1, n2, n3]`:           {fault("kill", "n1", "n2"), all},
		`"disk:lose-unsynced", targets: [n1, n2]`: {powerCut, all},
		`"rolling", targets: [n1, n2, n3]`:        {fault("rolling", "n1", "n2", "n3")},
		"":                                        {fault("kill", "n1", "n4"), fault("pause", "n1", "n2")},
	} {
		if got := planOfRestart(faults, system, 4); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
