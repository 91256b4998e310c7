package startup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/run/probes/health"
	"github.com/faultline-dev/faultline/internal/run/probes/service"
)

// ErrWorn means that kept nodes still run, but failed the probes with which the next run begins.
var ErrWorn = errors.New("the nodes have stopped working since the previous run, perhaps through its faults")

// startWatch notices early that nodes will not come up, and says what the user can try.
type startWatch struct {
	Config

	// isCreated is set once the nodes have been created and set up, so that only their response is missing.
	isCreated atomic.Bool
}

// haveWorked reports whether an earlier run has used these nodes.
func (sw *startWatch) haveWorked() bool { return sw.Kept != nil && sw.Kept.Runs > 1 }

// runsInitScripts reports whether the nodes run the scripts of a user's image, whose failure ends a node.
func (sw *startWatch) runsInitScripts() bool {
	return sw.Planned.Image != "" && traits.OfWorkload(sw.Planned.Workload).Scheduled
}

const (
	// watchPause is the pause between two looks at the nodes of a system file while they start.
	watchPause = time.Second
	// slowStart is the time after which the user learns what the start waits for.
	slowStart = 15 * time.Second
	// refusedFor is how long the nodes must deny the login, or prove to be separate, to end the start.
	// Servers create their users and join each other while they start.
	refusedFor = 20 * time.Second
)

// slowStartTime returns slowStart, or more if the preflight has shown that the store always needs that long.
func (sw *startWatch) slowStartTime() time.Duration { return max(slowStart, 3*sw.Speed.Start) }

// watchStart returns a context that ends as soon as it is known that the nodes of a system file will
// not come up. stop returns the reason, or nil.
func (sw *startWatch) watchStart(ctx context.Context) (_ context.Context, stop func() error) {
	if !sw.Declared() && !sw.runsInitScripts() || sw.System.Ready == nil {
		return ctx, func() error { return nil }
	}
	ctx, cancel := context.WithCancel(ctx)
	nodes := sw.Cluster.Nodes()
	reasons := make([]error, len(nodes))
	var waits []func()
	var warned atomic.Bool
	for i, n := range nodes {
		waits = append(waits, sw.Runtime.Go(func() {
			if reasons[i] = sw.watchNode(ctx, n, &warned); reasons[i] != nil {
				cancel()
			}
		}))
	}
	return ctx, func() error {
		cancel()
		for _, wait := range waits {
			wait()
		}
		return cmp.Or(reasons...)
	}
}

// watchNode returns why a node will never respond. It returns nil when ctx ends.
func (sw *startWatch) watchNode(ctx context.Context, n cluster.Node, warned *atomic.Bool) error {
	began, crash := sw.Runtime.Now(), health.CrashWatch{Node: n.Name}
	hopeful := began // the last time at which waiting could still help
	for sw.Runtime.Sleep(ctx, watchPause) == nil {
		if sw.Health.Exited(ctx, n.Name) {
			return fmt.Errorf("%s does not respond: %w%s", n.Name, health.ErrExited, sw.Health.LastWords(ctx, n.Name))
		}
		if !sw.Declared() {
			continue
		}
		err := sw.look(ctx, n)
		now := sw.Runtime.Now()
		refuses := errors.Is(err, clients.ErrDenied) || errors.Is(err, clients.ErrApart)
		if !refuses || sw.HasStartupLimit || !sw.isCreated.Load() {
			hopeful = now
		}
		switch {
		case ctx.Err() != nil:
		case sw.Health.Crashed(ctx, &crash, err):
			return fmt.Errorf("%s does not respond: %w%s", n.Name, health.ErrCrashed, sw.Health.LastWords(ctx, n.Name))
		case now-hopeful >= refusedFor:
			return sw.advised(fmt.Errorf("%s does not respond: %w%s", n.Name, err, sw.Health.LastWords(ctx, n.Name)))
		case err != nil && now-began >= sw.slowStartTime() && !warned.Swap(true):
			sw.Warn(sw.advised(fmt.Errorf("still waiting for %s, for at most %v (--opt startup): %w%s",
				n.Name, sw.ReadyLimit, err, sw.Health.LastWords(ctx, n.Name))).Error())
		}
	}
	return nil
}

// look probes a node that is starting. A user's own check may rely on the setup, so it is not called before.
func (sw *startWatch) look(ctx context.Context, n cluster.Node) error {
	if sw.isCreated.Load() || sw.System.Drivers.Probe != nil || n.Backend {
		return sw.Health.TryReady(ctx, n, 1)
	}
	ctx, cancel := sw.Runtime.WithTimeout(ctx, health.TryLimit(0))
	defer cancel()
	return clients.Listens(ctx, n.Ports[sw.System.Ports[0].Name])
}

// advised adds what the user can try to the reason why the nodes of a system file do not come up.
func (sw *startWatch) advised(err error) error {
	local, several := sw.Planned.On == "local", len(sw.Cluster.Nodes()) > 1
	var advice string
	switch {
	case !sw.Declared() || health.Hopeless(err) || errors.Is(err, badinput.Err) || errors.Is(err, service.ErrClient):
		return err
	case errors.Is(err, context.Canceled):
		return err
	case sw.haveWorked(): // the setup is right, since they have worked
		return fmt.Errorf("%w: %w", ErrWorn, err)
	case errors.Is(err, service.ErrGarbled):
		advice = "check where the client looks for the value, and that it decodes it"
	case errors.Is(err, clients.ErrDenied):
		advice = "set user, password or password-env in the field \"client\""
	case errors.Is(err, clients.ErrApart) && sw.System.Startup.Compose != nil:
		advice = "if these are separate servers, name only one under client.services; " +
			"if they only join slowly, set --opt startup"
	case errors.Is(err, clients.ErrApart):
		advice = "if these are separate servers, use --nodes 1, or join them with nodes.others or setup; " +
			"if they only join slowly, set --opt startup"
	case errors.Is(err, clients.ErrNotListening) && local:
		advice = fmt.Sprintf("if the node has finished starting, make it listen on {{.Listen.%s}}, which differs in each run", sw.System.Ports[0].Name)
	case errors.Is(err, clients.ErrNotListening):
		advice = fmt.Sprintf("if the node has finished starting, make it listen on 0.0.0.0:%d, or correct the port", sw.System.Ports[0].Number)
	case errors.Is(err, service.ErrNoService) && (!local || !several):
		advice = "check the field \"client\", and the arguments with which the nodes find each other; " +
			"if they only start slowly, set --opt startup; if the store needs a certain number of nodes, set nodes.count"
	case local && several:
		advice = "use --on docker if nodes know each other by address: local nodes reach each peer at a different one"
	default:
		advice = "check the fields \"ready\" and \"client\", and the arguments with which the nodes find each other"
	}
	return fmt.Errorf("%w\nWhat to try: %s", err, advice)
}

// initFailed adds the log of the clients' first node to an error of System.Startup.Init, and advice if the nodes never
// answered.
func (sw *startWatch) initFailed(ctx context.Context, err error) error {
	if !sw.Declared() || errors.Is(ctx.Err(), context.Canceled) {
		return err
	}
	first := cluster.Serving(sw.Cluster)[0].Name
	if lines := sw.Health.LastLines(ctx, first); lines != nil {
		err = fmt.Errorf("%w; the log of %s ends with:\n  %s", err, first, strings.Join(lines, "\n  "))
	}
	if ctx.Err() == nil && !errors.Is(err, clients.ErrDenied) {
		return err // the setup command says what is wrong
	}
	return sw.advised(err)
}
