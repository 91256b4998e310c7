// Package all combines everything that comes with faultline in one faultline.Lab. Programs that
// need only some of these parts create their own Lab.
package all

import (
	"strings"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients"
	allclients "github.com/faultline-dev/faultline/clients/all"
	"github.com/faultline-dev/faultline/docker"
	"github.com/faultline-dev/faultline/existing"
	"github.com/faultline-dev/faultline/kubernetes"
	allfaults "github.com/faultline-dev/faultline/nemesis/all"
	"github.com/faultline-dev/faultline/sim"
	"github.com/faultline-dev/faultline/stores/paxos"
	"github.com/faultline-dev/faultline/stores/raft"
	allworkloads "github.com/faultline-dev/faultline/workloads/all"
)

// Lab returns a Lab with all systems, workloads, faults and environments.
func Lab() faultline.Lab {
	return faultline.Lab{
		Systems: allclients.All(bugs()), Workloads: allworkloads.All(), Faults: allfaults.All(),
		Environments: []clients.Environment{clients.Local(), docker.Environment(0), sim.Environment(), existing.Environment(), kubernetes.Environment()},
	}
}

// bugs converts the bugs of the bundled stores to clients.Bug. The stores use a type of their own,
// because they must not import faultline.
func bugs() []clients.Bug {
	var all []clients.Bug
	for _, b := range raft.Catalogue() {
		all = append(all, clients.Bug{
			System: "raft", Name: b.Name, Doc: b.Doc, Rule: b.Rule, Workload: b.Workload, Expects: b.Expects,
			Nemesis: b.Nemesis, Options: pairs(b.Options),
		})
	}
	for _, b := range paxos.Catalogue() {
		all = append(all, clients.Bug{
			System: "paxos", Name: b.Name, Doc: b.Doc, Rule: b.Rule, Workload: b.Workload, Expects: b.Expects,
			Nemesis: b.Nemesis, Options: pairs(b.Options),
		})
	}
	return all
}

// pairs converts strings such as "reads=lease" to a map.
func pairs(texts []string) map[string]string {
	m := map[string]string{}
	for _, t := range texts {
		k, v, _ := strings.Cut(t, "=")
		m[k] = v
	}
	return m
}
