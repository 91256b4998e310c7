package target

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/env/addressed"
	"github.com/faultline-dev/faultline/internal/env/kubernetes/api"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// workload presents the pods of a StatefulSet as a cluster.Cluster. It uses only the Kubernetes
// API.
type workload struct {
	set     *statefulSet
	harness *corev1.Pod
	access  clients.Access
	ports   []cluster.Port
	nodes   []cluster.Node
	began   time.Time
	logs    string // temporary folder

	stop  context.CancelFunc // ends the tasks
	tasks sync.WaitGroup
	lost  chan error // see Watch

	mu      sync.Mutex
	members map[string]*member
	helpers map[string]string // by purpose: names of the pods that this run has created
}

// member is the last known state of a node's pod.
type member struct {
	pod     *corev1.Pod // empty while there is none
	deleted string      // UID of the last pod that a fault has deleted
	since   time.Time   // when that happened; zero once the next pod runs
	delay   time.Duration
}

var (
	_ cluster.Orchestrator = (*workload)(nil)
	_ cluster.Locator      = (*workload)(nil)
	_ cluster.Watcher      = (*workload)(nil)
	_ cluster.Logs         = (*workload)(nil)
	_ clients.Existing     = (*workload)(nil)
)

func newWorkload(ctx context.Context, s clients.Setup) (w *workload, err error) {
	w = &workload{stop: func() {}, lost: make(chan error, 1), members: map[string]*member{}, helpers: map[string]string{}}
	if w.set, err = lookUp(ctx, s.Target); err != nil {
		return nil, err
	}
	if err := w.set.checkRights(ctx, s.Faults); err != nil {
		return nil, err
	}
	if w.ports, err = w.set.ports(s.System.Ports, s.Access["ports"]); err != nil {
		return nil, err
	}
	if w.access, err = addressed.Access(s.Access); err != nil {
		return nil, exit.Usagef("%w", err)
	}
	if tls := w.access.TLS; tls != nil && tls.ServerName == "" {
		tls.ServerName = w.set.domain()
	}
	for _, name := range s.Nodes {
		w.nodes = append(w.nodes, cluster.Node{Name: name, Host: name + "." + w.set.domain(), Ports: map[string]string{}})
		w.members[name] = &member{pod: &corev1.Pod{}}
	}
	w.harness, err = w.set.home.Self(ctx)
	return w, err
}

// Nodes implements cluster.Cluster.
func (w *workload) Nodes() []cluster.Node { return w.nodes }

// Access implements clients.Existing.
func (w *workload) Access() clients.Access { return w.access }

// Up waits until all pods are running.
func (w *workload) Up(ctx context.Context) (err error) {
	w.began = time.Now()
	if w.logs, err = os.MkdirTemp("", "faultline-logs-"); err != nil {
		return err
	}
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	w.stop = stop
	return w.each(func(n cluster.Node) (err error) {
		for _, p := range w.ports {
			if n.Ports[p.Name], err = w.forward(running, n.Name, p.Number); err != nil {
				return err
			}
		}
		logged := map[string]bool{}
		w.repeat(running, func() error { return w.refresh(running, n.Name, logged) })
		return w.awaitPod(ctx, n.Name)
	})
}

// awaitPod waits until a pod runs and accepts connections at its first port.
func (w *workload) awaitPod(ctx context.Context, node string) error {
	why := fmt.Errorf("the pod %s is not running; `kubectl describe pod` shows why", node)
	err := api.Poll(ctx, func() (bool, error) {
		if running := w.Placement(node).Running; !running || len(w.ports) == 0 {
			return running, nil
		}
		conn, err := w.dial(ctx, node, w.ports[0].Number)
		if err == nil {
			conn.Close()
		} else {
			why = fmt.Errorf("cannot connect to the pod %s: %w; check --opt ports, and that no NetworkPolicy blocks faultline's namespace", node, err)
		}
		return err == nil, nil
	})
	if err != nil {
		return why
	}
	return nil
}

// each calls f for all nodes concurrently.
func (w *workload) each(f func(cluster.Node) error) error {
	errs := make([]error, len(w.nodes))
	clients.AtOnce(cluster.Real(), w, func(i int, n cluster.Node) { errs[i] = f(n) })
	return errors.Join(errs...)
}

// patience is how long a background task may keep failing before the run is aborted.
const patience = time.Minute

// repeat calls f in the background, several times per second, until ctx ends.
func (w *workload) repeat(ctx context.Context, f func() error) {
	worked := time.Now()
	w.tasks.Go(func() {
		_ = api.Poll(ctx, func() (bool, error) {
			if err := f(); err == nil {
				worked = time.Now()
			} else if time.Since(worked) > patience {
				w.lose(err)
			}
			return false, nil
		})
	})
}

// lose ends the run, because the cluster can no longer be controlled.
func (w *workload) lose(why error) {
	select {
	case w.lost <- why:
	default:
	}
}

// Watch implements cluster.Watcher.
func (w *workload) Watch(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case err := <-w.lost:
		return err
	}
}

// refresh fetches a node's pod and starts recording the logs of any new containers. The `logged`
// set tracks the container IDs already seen.
func (w *workload) refresh(ctx context.Context, node string, logged map[string]bool) error {
	pod, err := w.set.client.Pods().Get(ctx, node)
	if api.NotFound(err) {
		pod = &corev1.Pod{}
	} else if err != nil {
		return fmt.Errorf("cannot read the pod %s: %w", node, err)
	}
	w.mu.Lock()
	m := w.members[node]
	if m.pod = pod; !m.since.IsZero() && m.running() {
		m.delay, m.since = time.Since(m.since), time.Time{}
	}
	w.mu.Unlock()
	for _, c := range pod.Status.ContainerStatuses {
		if c.ContainerID != "" && !logged[c.ContainerID] {
			if err := w.record(ctx, node, c.Name); err != nil {
				return fmt.Errorf("cannot read the log of %s: %w", node, err)
			}
			logged[c.ContainerID] = true
		}
	}
	return nil
}

func (m *member) running() bool {
	return api.Running(m.pod) && m.pod.DeletionTimestamp == nil && string(m.pod.UID) != m.deleted
}

func (w *workload) member(node string) member {
	w.mu.Lock()
	defer w.mu.Unlock()
	return *w.members[node]
}

// Placement implements cluster.Orchestrator.
func (w *workload) Placement(node string) cluster.Placement {
	m := w.member(node)
	p := cluster.Placement{ID: string(m.pod.UID), Machine: m.pod.Spec.NodeName, Address: m.pod.Status.PodIP, Running: m.running(), Delay: m.delay}
	for _, c := range m.pod.Status.ContainerStatuses {
		p.Restarts += int(c.RestartCount)
	}
	return p
}

// Locate implements cluster.Locator.
func (w *workload) Locate(host string) string {
	label, _, _ := strings.Cut(host, ".")
	for _, n := range w.nodes {
		if n.Name == label || host != "" && w.Placement(n.Name).Address == host {
			return n.Name
		}
	}
	return ""
}

// Down removes what the run has created. The StatefulSet keeps running.
func (w *workload) Down(ctx context.Context) error {
	w.stop()
	w.tasks.Wait()
	return errors.Join(w.removeHelpers(ctx), os.RemoveAll(w.logs))
}
