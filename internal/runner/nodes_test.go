package runner_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/runner"
	"github.com/faultline-dev/faultline/rundir"
)

// The report shows the status of each node. A hostile status does not affect the run.
func TestStatusOfNodes(t *testing.T) {
	t.Parallel()
	res, folder, err := inVirtualTime(t, &memory{latency: 10 * time.Millisecond}, func(test *runner.Test) {
		test.System.Status = func(ctx context.Context, target clients.Target) (string, error) {
			switch target.Node.Name {
			case "n1":
				return "revision: <7>" + strings.Repeat("x", 10<<20), nil
			case "n2":
				panic("bad frame")
			}
			<-ctx.Done()
			return "", errors.New("no answer")
		}
	})
	if err != nil || res.Verdict != checker.Valid {
		t.Fatalf("got %v, %v", res.Verdict, err)
	}
	page, err := folder.Read(rundir.IndexFile)
	if err != nil || len(page) > 1<<20 {
		t.Fatalf("the page has %d bytes: %v", len(page), err)
	}
	for _, want := range []string{"revision: &lt;7&gt;", "panic: bad frame", "cannot read the status: no answer"} {
		if !strings.Contains(string(page), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}
