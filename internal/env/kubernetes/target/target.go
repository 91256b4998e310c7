// Package target tests the pods of a StatefulSet that is already running. It never changes the
// StatefulSet, and adds nothing to its pods.
package target

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/systemfile"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/env/addressed"
	"github.com/faultline-dev/faultline/internal/env/kubernetes/api"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// Environment returns the environment of tests with --target.
func Environment() *clients.Environment {
	return &clients.Environment{
		Name: "kubernetes", Shared: true, Addressed: true, OpenFile: systemfile.Open,
		Options: append(addressed.AccessOptions(), options.Option{
			Name: "ports", Kind: options.String,
			Doc: "client ports of the pods, like 6380/26380; default: container ports with matching names, else the system's standard ports",
		}),
		Runs: func(clients.System) error { return nil },
		Find: func(target string) ([]string, error) {
			set, err := lookUp(context.Background(), target) // the request has a time limit
			if err != nil {
				return nil, err
			}
			return set.names(), nil
		},
		New: func(ctx context.Context, s clients.Setup) (cluster.Cluster, error) {
			w, err := newWorkload(ctx, s)
			if err != nil {
				return nil, err
			}
			if slices.ContainsFunc(s.Faults, needsAgents) {
				return withAgents(w), nil
			}
			return w, nil
		},
	}
}

// needsAgents reports whether a fault needs more than the Kubernetes API.
func needsAgents(fault string) bool {
	_, byAPI := rightFor(fault)
	return !byAPI && fault != "pause:"+cluster.Clients
}

// rightFor returns the RBAC permission that a fault needs. It returns false for faults that are not
// injected through the Kubernetes API.
func rightFor(fault string) (api.Right, bool) {
	name, _, _ := strings.Cut(fault, ":")
	r, ok := map[string]api.Right{"pod": {Verb: "delete", Resource: "pods"}, "drain": {Verb: "create", Resource: "pods/eviction"}}[name]
	return r, ok
}

// statefulSet has the fields of a StatefulSet that a test needs.
type statefulSet struct {
	Metadata metav1.ObjectMeta
	Spec     struct {
		Replicas    int
		Ordinals    struct{ Start int }
		ServiceName string
		Selector    *metav1.LabelSelector
		Template    corev1.PodTemplateSpec
	}

	// home accesses faultline's namespace; client accesses the StatefulSet's namespace.
	home, client *api.Client
}

var syntax = regexp.MustCompile(`^(?:([a-z0-9-]+)/)?(?:statefulsets?|sts)(?:\.apps)?/([a-z0-9][a-z0-9.-]*)$`)

// maxPods is the maximum number of nodes of a test.
const maxPods = 9

// lookUp returns the StatefulSet that the value of --target names.
func lookUp(ctx context.Context, target string) (*statefulSet, error) {
	m := syntax.FindStringSubmatch(target)
	if m == nil {
		return nil, exit.Usagef("expected statefulset/NAME or NAMESPACE/statefulset/NAME")
	}
	home, err := api.Connect("")
	if err != nil {
		return nil, err
	}
	client := home.In(cmp.Or(m[1], home.Namespace))
	set, err := api.Of[statefulSet](client, "apps/v1", "statefulsets").Get(ctx, m[2])
	switch {
	case api.NotFound(err):
		return nil, exit.Usagef("the namespace %s has no StatefulSet %s; for another namespace, use NAMESPACE/statefulset/%[2]s", client.Namespace, m[2])
	case apierrors.IsForbidden(err):
		return nil, fmt.Errorf("%w; %s", err, grantRights)
	case err != nil:
		return nil, err
	case set.Spec.Replicas < 1 || set.Spec.Replicas > maxPods:
		return nil, exit.Usagef("the StatefulSet has %d replicas; expected 1 to %d", set.Spec.Replicas, maxPods)
	}
	set.home, set.client = home, client
	return set, nil
}

// checkRights verifies that the harness has permission to read the pods and inject the given
// faults.
func (s *statefulSet) checkRights(ctx context.Context, faults []string) error {
	rights := []api.Right{{Verb: "get", Resource: "pods"}, {Verb: "get", Resource: "pods/log"}}
	for _, f := range faults {
		if r, ok := rightFor(f); ok && !slices.Contains(rights, r) {
			rights = append(rights, r)
		}
	}
	denied, err := s.client.Denied(ctx, rights...)
	if denied != nil {
		return fmt.Errorf("the harness lacks the rights %q in the namespace %s; %s", denied, s.client.Namespace, grantRights)
	}
	return err
}

const grantRights = "apply examples/kubernetes/target.yaml there"

// names returns the names of the pods.
func (s *statefulSet) names() []string {
	var all []string
	for i := range s.Spec.Replicas {
		all = append(all, fmt.Sprintf("%s-%d", s.Metadata.Name, s.Spec.Ordinals.Start+i))
	}
	return all
}

// domain returns the DNS name of the headless Service.
func (s *statefulSet) domain() string {
	return s.Spec.ServiceName + "." + s.Metadata.Namespace + ".svc"
}

// ports returns the system's client ports, with the numbers that the pods use. The "ports" option,
// passed as `given`, overrides these numbers.
func (s *statefulSet) ports(system []cluster.Port, given string) ([]cluster.Port, error) {
	ports := slices.DeleteFunc(slices.Clone(system), func(p cluster.Port) bool { return p.Peer })
	for _, c := range s.Spec.Template.Spec.Containers {
		for _, named := range c.Ports {
			if i := slices.IndexFunc(ports, func(p cluster.Port) bool { return p.Name == named.Name }); i >= 0 {
				ports[i].Number = int(named.ContainerPort)
			}
		}
	}
	if given == "" {
		return ports, nil
	}
	for i, text := range strings.Split(given, "/") {
		n, err := strconv.ParseUint(text, 10, 16)
		if err != nil || n == 0 || i >= len(ports) {
			return nil, exit.Usagef("--opt ports=%s: expected at most %d port numbers, separated by slashes", given, len(ports))
		}
		ports[i].Number = int(n)
	}
	return ports, nil
}
