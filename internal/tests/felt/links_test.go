package felt_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/tests/scope"
)

const forwardingStore = `
name: forwarding
nodes:
  command: [SELF, forwarding, "{{.Node}}", "{{.Listen.http}}", "{{.Nodes.http}}", "%t", %q]
  ports: {http: 8080}
client:
  http:
    read: {request: "GET /{{.Key}}"}
    write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}
`

func TestFaultsOfUnusedLinksDoNotCount(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	for _, fault := range []string{"partition:n1", "delay:n1"} {
		for _, direct := range []bool{true, false} {
			t.Run(fmt.Sprint(fault, ", direct ", direct), func(t *testing.T) {
				t.Parallel()
				r := run(t, fmt.Sprintf(forwardingStore, direct, t.TempDir()), faultline.Test{Nemesis: fault, Time: 3 * time.Second, Rate: 100}.WithSeed(0))
				if len(r.Faults) != 1 || r.Faults[0].Bit == direct || r.Verdict == checker.Invalid {
					t.Errorf("got %v with the faults %+v", r, r.Faults)
				}
				if advised := r.Verdict == checker.Unknown && strings.Contains(r.Why(), "{{.Peers.PORT}}"); advised != direct {
					t.Errorf("got %v", r)
				}
			})
		}
	}
}
