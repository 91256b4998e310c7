package runner

import (
	"context"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/reports/rundir"
)

type oneBuiltNode struct{ cluster.Cluster }

func (oneBuiltNode) Nodes() []cluster.Node              { return []cluster.Node{{Name: "n1"}} }
func (oneBuiltNode) ImageOrigin(context.Context) string { return "from conda-forge" }

func TestTheRecordHasTheExactVersionAndItsOrigin(t *testing.T) {
	t.Parallel()
	for chosen, want := range map[string]string{"": "8.8.0", "8": "8.8.0", "8.8": "8.8.0", "8.8.1": "8.8.1", "8.6": "8.6"} {
		s := &inquiry{report: serverReport{version: chosen}}
		s.Cluster, s.Runtime = oneBuiltNode{}, cluster.Real()
		s.System.Versions.Running = func(context.Context, clients.Target) (string, error) { return "8.8.0", nil }
		s.askVersion(t.Context())
		s.askOrigin(t.Context())
		record := assemble(rundir.Test{}, learned{servers: s.known()}, observations{})
		if record.Version != want || record.Versions["the image"] != "from conda-forge" {
			t.Errorf("with --version %q, the record has %q and %v; expected %q", chosen, record.Version, record.Versions, want)
		}
	}
}
