package deployed

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/interp"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/options"
)

// This file turns the pods of Kubernetes' manifests into nodes.

// A Pod has the names of a node in Kubernetes, or in a Compose file.
type Pod struct {
	Name string
	// Service is the headless service of a StatefulSet, and Namespace is "" if the manifest leaves it open.
	Service, Namespace string
	// services are those whose names lead to this pod.
	services []string
	// node is set for a container of a Compose file, and hosts are then all its names and addresses.
	node  string
	hosts []string
}

// nodeName returns what results call the node with a number. p may be nil.
func (p *Pod) nodeName(number int) string {
	if p == nil || p.node == "" {
		return NodeName(number)
	}
	return p.node
}

// hasFixedNames reports whether the manifests or the Compose file give the pod all its names. p may be nil.
func (p *Pod) hasFixedNames() bool { return p != nil && p.Service+p.node != "" }

func (p *Pod) domain() string {
	return p.Service + "." + cmp.Or(p.Namespace, "default") + ".svc.cluster.local"
}

// Answers reports whether Kubernetes resolves a host name to this pod. p may be nil.
func (p *Pod) Answers(host string) bool {
	if p == nil || p.node != "" {
		return p != nil && slices.Contains(p.hosts, host)
	}
	names := append([]string{p.Name + "." + p.Service}, p.services...)
	for i := range names {
		names[i] = regexp.QuoteMeta(names[i])
	}
	namespace := cmp.Or(regexp.QuoteMeta(p.Namespace), `[^.]+`)
	return host == p.Name || regexp.MustCompile(`^(`+strings.Join(names, "|")+`)(\.`+namespace+`(\.svc(\..*)?)?)?$`).MatchString(host)
}

// A replica is one pod of a workload.
type replica struct {
	object

	ordinal int
}

func (r replica) spec() podSpec {
	if r.Kind == "Pod" {
		return r.Spec.podSpec
	}
	return r.Spec.Template.Spec.value
}

// runs reports whether a container seems to run the server. Exporters and other sidecars have similar names.
func (k Kind) runs(image string, command []string) bool {
	isProgram := func(word string) bool { return k.Programs.MatchString(path.Base(word)) }
	return k.Images.MatchString(repositoryOf(image)) || slices.ContainsFunc(strings.Fields(strings.Join(command, " ")), isProgram)
}

func (k Kind) runsIn(c container) bool {
	return k.runs(c.value.Image, slices.Concat(c.value.Command, c.value.Args))
}

// repositoryOf returns the last part of an image's name, without its tag.
func repositoryOf(image string) string {
	repository, _, _ := strings.Cut(path.Base(image), ":")
	return repository
}

// findPods numbers the pods that run the server, and notes the release that their images name.
func (in *Input) findPods() error {
	var workloads []object
	for _, o := range in.objects {
		containers := replica{object: o}.spec().Containers
		i := slices.IndexFunc(containers, in.kind.runsIn)
		isTest := o.Kind == "Pod" && strings.Contains(o.Metadata.Name, "-test")
		switch {
		case isTest:
		case i < 0 || !knownKinds.MatchString(o.Kind):
			in.noteLeftOut(o)
		default:
			workloads = append(workloads, o)
			in.noteRelease(o.at(containers[i].line), containers[i].value.Image)
			in.noteUnread(replica{object: o})
		}
	}
	for _, o := range workloads {
		if o.Spec.Replicas == nil && o.Kind != "StatefulSet" && o.file.Node == 0 && len(workloads) == 1 {
			in.pods[0] = replica{object: o} // it stands for all nodes
			continue
		}
		count := *cmp.Or(o.Spec.Replicas, new(1))
		if len(workloads) == 1 && o.file.Node == 0 {
			count = cmp.Or(in.Nodes, count)
		}
		if len(in.pods)+count > NodesMax {
			return fmt.Errorf("%s: the manifests have more than %d pods; give --nodes, or lower the replicas", o.file.Path, NodesMax)
		}
		for ordinal := range count {
			in.pods[cmp.Or(o.file.Node, len(in.pods)+1)] = replica{o, ordinal}
		}
	}
	return nil
}

// podOf returns the names of a replica.
func (in *Input) podOf(r replica) *Pod {
	p := &Pod{Name: fmt.Sprint(r.Metadata.Name, "-", r.ordinal), Service: r.Spec.ServiceName, Namespace: r.Metadata.Namespace}
	for _, service := range in.objects {
		if service.Kind == "Service" && r.ordinal == 0 && service.selects(r) {
			p.services = append(p.services, service.Metadata.Name)
		}
	}
	return p
}

// selects reports whether a Service leads to the pods of a workload.
func (o object) selects(r replica) bool {
	for label, value := range o.Spec.Selector {
		if r.Spec.Template.Metadata.Labels[label] != fmt.Sprint(value) {
			return false
		}
	}
	return len(o.Spec.Selector) > 0
}

// readPod returns a Start for each server of a pod.
func (n *Node) readPod(r replica) ([]Start, error) {
	volumes := map[string]conffile.File{}
	first, err := n.startPod(r, volumes, noData)
	if err != nil || len(first) == 0 || len(n.input.differences.Where(conffile.Kind.Misleads)) > 0 {
		return first, err
	}
	maps.DeleteFunc(volumes, func(_ string, f conffile.File) bool { return !f.IsKept })
	n.input.noteRestarts(first, func(data appearance) ([]Start, error) { return n.startPod(r, maps.Clone(volumes), data) })
	return first, nil
}

// startPod follows the containers of a pod. volumes has the files that earlier containers have written, by Mount.Source.
func (n *Node) startPod(r replica, volumes map[string]conffile.File, data appearance) (all []Start, _ error) {
	spec := r.spec()
	for i, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		isServer := i >= len(spec.InitContainers)
		if isServer && !n.input.kind.runsIn(c) {
			continue
		}
		s, err := n.readContainer(r, c, volumes)
		if err != nil {
			return nil, err
		}
		s.dataSeem = data
		isForImage := len(c.value.Command) == 0 && s.isForImage()
		switch {
		case isForImage && (!isServer || strings.Contains(c.value.Image, "bitnami")):
			err = unfollowedError{"the image's own entry point"}
		case !isForImage:
			err = follow(&s, n.input.kind.Programs)
		}
		if _, isStatus := errors.AsType[interp.ExitStatus](err); isStatus {
			err = fmt.Errorf("%w, or else it fails with %w", unfollowedError{"a part of its image"}, err)
		}
		if _, isUnfollowed := errors.AsType[unfollowedError](err); isUnfollowed && data == noData {
			n.input.differs(conffile.Script, s.At, fmt.Sprintf("in the container %s, %v.", c.value.Name, err), fromRunningPods)
		} else if err != nil {
			return nil, fmt.Errorf("%s: the command of this container fails: %w", s.At.Place(), err)
		}
		for name, f := range s.Files {
			if m, ok := s.mountOf(name); ok {
				f.IsKept = f.IsKept || data == noData && s.Outlasts(name)
				volumes[m.Source] = f
			}
		}
		if isServer && (s.Program != "" || isForImage || err != nil) {
			all = append(all, s)
		}
	}
	return all, nil
}

const fromRunningPods = "Copy the files that the servers read from each running pod, as in “kubectl exec POD -- cat PATH > n1.conf”, " +
	"and pass them with --config n1=n1.conf and so on, instead of the manifest."

func (n *Node) readContainer(r replica, c container, volumes map[string]conffile.File) (Start, error) {
	s := Start{At: r.at(c.line), Dir: c.value.WorkingDir, node: n.Number, sources: []conffile.File{r.file}}.clone()
	s.Pod = n.input.podOf(r)
	s.Image, s.Probes = repositoryOf(c.value.Image), strings.Join(probesOf(c), " ")
	_, standsForAll := n.input.pods[0]
	s.IsReplica, s.HasNewAddress = !standsForAll && n.Number <= len(n.input.pods), !r.spec().HostNetwork
	s.memoryLimit, _ = options.ParseSize(c.value.Resources.Limits.Memory) // without a limit, it is 0
	if r.Kind == "Pod" && r.Spec.Replicas == nil {
		s.Pod.Name = NodeName(n.Number)
	}
	if err := n.readVariables(&s, r, c); err != nil {
		return s, err
	}
	for _, word := range slices.Concat(c.value.Command, c.value.Args) {
		s.Args = append(s.Args, s.withReferences(word))
	}
	for _, m := range c.value.VolumeMounts {
		n.mount(&s, r, m)
	}
	for source, f := range volumes {
		for _, m := range s.Mounts {
			if isBelow(source, m.Source) {
				s.Files[path.Join(m.Path, strings.TrimPrefix(source, m.Source))] = f
			}
		}
	}
	return s, nil
}

var variableReference = regexp.MustCompile(`\$\$|\$\(\w+\)`)

// withReferences replaces $(NAME) as Kubernetes does. An unknown name stays, since a shell may follow.
func (s Start) withReferences(text string) string {
	return variableReference.ReplaceAllStringFunc(text, func(match string) string {
		if value, isSet := s.Env[strings.Trim(match, "$()")]; isSet {
			return value
		}
		return strings.Replace(match, "$$", "$", 1)
	})
}

// entriesOf returns the keys of a ConfigMap, or else of a Secret.
func (in *Input) entriesOf(configMap, secret *reference) (_ []conffile.File, ref *reference, found bool) {
	kind, ref := "ConfigMap", configMap
	if ref == nil {
		kind, ref = "Secret", cmp.Or(secret, &reference{})
	}
	for _, o := range in.objects {
		if o.Kind == kind && o.Metadata.Name == cmp.Or(ref.SecretName, ref.Name) {
			return o.entries(), ref, true
		}
	}
	return nil, ref, false
}

func (n *Node) readVariables(s *Start, r replica, c container) error {
	missing := func(at conffile.Line, ref *reference) error {
		return fmt.Errorf("%s: the files lack the ConfigMap %s; add the output of `kubectl get configmap %[2]s -o yaml` with --config",
			at.Place(), ref.Name)
	}
	for _, from := range c.value.EnvFrom {
		entries, ref, found := n.input.entriesOf(from.ConfigMapRef, from.SecretRef)
		if !found && !ref.Optional && from.ConfigMapRef != nil {
			return missing(s.At, ref)
		}
		if !found && !ref.Optional {
			n.input.differs(conffile.Value, s.At, "the files lack the Secret "+ref.Name+", so its variables are unknown.",
				"Add it with --config. Its values may be made up.")
		}
		for _, entry := range entries {
			s.Env[entry.Name] = entry.Text
		}
	}
	fields := map[string]string{
		"metadata.name": s.Pod.Name, "metadata.namespace": cmp.Or(s.Pod.Namespace, "default"), "spec.nodeName": NodeName(n.Number),
		"status.podIP": InventedAddress(n.Number), "status.hostIP": InventedAddress(n.Number),
		"metadata.labels['apps.kubernetes.io/pod-index']": strconv.Itoa(r.ordinal),
	}
	for name, value := range r.Spec.Template.Metadata.Labels {
		fields["metadata.labels['"+name+"']"] = value
	}
	for _, v := range c.value.Env {
		from := v.value.ValueFrom
		value := cmp.Or(fields[from.FieldRef.FieldPath], s.withReferences(v.value.Value))
		entries, ref, _ := n.input.entriesOf(from.ConfigMapKeyRef, from.SecretKeyRef)
		i := slices.IndexFunc(entries, func(f conffile.File) bool { return f.Name == ref.Key })
		switch {
		case i >= 0:
			value = entries[i].Text
		case from.SecretKeyRef != nil: // a test needs to know only which passwords are equal
			value = "faultline-" + ref.Name + "-" + ref.Key
		case from.ConfigMapKeyRef != nil && !ref.Optional:
			return missing(r.at(v.line), ref)
		case value == "" && (from.FieldRef.FieldPath != "" || !from.ResourceFieldRef.IsZero()):
			n.input.noteUnfilled(r.at(v.line), v.value.Name)
			continue
		}
		if from.SecretKeyRef != nil {
			n.input.Secrets.Secret(v.value.Name, value)
		}
		s.Env[v.value.Name] = value
	}
	return nil
}

// mount adds a volume to a Start, or the files of a ConfigMap or a Secret.
func (n *Node) mount(s *Start, r replica, at located[volumeMount]) {
	m := at.value
	own := Mount{Path: path.Clean(m.MountPath), Source: path.Join("/", m.Name, m.SubPath), At: r.at(at.line)}
	var v volume // that of a claim has no fields
	for _, other := range r.spec().Volumes {
		if other.value.Name == m.Name {
			v, own.At = other.value, r.at(other.line)
		}
	}
	switch {
	case !v.EmptyDir.IsZero():
		own.Volatile = inEmptyDir
	case v.HostPath.Path != "":
		own.Source, own.Volatile = path.Join("/host", v.HostPath.Path, m.SubPath), whyVolatile(v.HostPath.Path)
	}
	entries, ref, found := n.input.entriesOf(v.ConfigMap, v.Secret)
	if own.hasOnlyFiles = v.ConfigMap != nil || v.Secret != nil; v.ConfigMap != nil && !found && !ref.Optional && len(n.input.plain) == 0 {
		n.input.differs(conffile.Value, own.At, "the files lack the ConfigMap "+ref.Name+".",
			"Add the output of “kubectl get configmap "+ref.Name+" -o yaml” with --config.")
	}
	files := map[string]conffile.File{}
	for _, entry := range entries {
		entry.IsReadOnly = true
		if len(ref.Items) == 0 {
			files[entry.Name] = entry
		}
		for _, item := range ref.Items {
			if item.Key == entry.Name {
				files[item.Path] = entry
			}
		}
	}
	if f, isFile := files[m.SubPath]; isFile {
		s.Files[own.Path] = f
		return
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		s.Files[path.Join(own.Path, name)] = files[name]
	}
	s.Mounts = append(s.Mounts, own)
}
