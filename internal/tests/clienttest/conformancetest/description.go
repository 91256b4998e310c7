package conformancetest

import (
	"context"
	"regexp"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
)

// description tests that a node returns its version and status.
func (w *fixture) description(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	target := w.target(0)
	target.Timeout = time.Minute
	for pattern, read := range map[string]func(context.Context, clients.Target) (string, error){
		`\d+\.\d+`: w.System.Versions.Running, `\d`: w.System.State.Status,
	} {
		if read == nil {
			continue
		}
		if text, err := read(ctx, target); err != nil || !regexp.MustCompile(pattern).MatchString(text) {
			t.Errorf("got %q, %v; want a match of %s", text, err, pattern)
		}
	}
}

// formed tests that the nodes prove to be one cluster, and that they report their settings.
func (w *fixture) formed(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var nodes []clients.Target
	for i := range w.Nodes {
		nodes = append(nodes, w.target(i))
		nodes[i].Timeout = time.Minute
	}
	for w.System.Startup.Formed != nil && len(nodes) > 1 {
		err := w.System.Startup.Formed(ctx, nodes)
		if err == nil {
			break
		}
		if wait.Sleep(ctx, clienttest.BackOff) != nil {
			t.Fatal(err)
		}
	}
}
