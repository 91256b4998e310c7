package deployed

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/clients/conffile"
)

// This file notes the parts of manifests and units that the test does not have. It lists what is known to be harmless, so
// whatever else a file contains keeps the suite from passing.

var (
	// harmlessInPod matches the fields of a pod or a container that faultline reads, or that only place or schedule it.
	harmlessInPod = regexp.MustCompile(`^(name|image|command|args|workingDir|env|envFrom|volumeMounts|(initC|c)ontainers|volumes|resources|` +
		`(liveness|readiness|startup)Probe|securityContext|hostNetwork|ports|imagePull\w+|termination\w+|stdin|tty|affinity|nodeSelector|` +
		`tolerations|topologySpreadConstraints|priority\w*|\w*[sS]erviceAccount\w*|schedulerName|restartPolicy|dnsPolicy|enableServiceLinks|` +
		`shareProcessNamespace)$`)
	// harmlessObject matches the kinds of objects that faultline reads, or that do not reach a server.
	harmlessObject = regexp.MustCompile(`^(|List|ConfigMap|Secret|Service(Account)?|Namespace|(Cluster)?Role(Binding)?|PodDisruptionBudget|` +
		`(Service|Pod)Monitor|PrometheusRule|PersistentVolume(Claim)?|StorageClass|PriorityClass|Ingress)$`)
	// harmlessInUnit matches the keys of a unit that order or describe it, or that forbid what no server does.
	harmlessInUnit = regexp.MustCompile(`^(Description|Documentation|After|Before|Wants|Requires|Conflicts|WantedBy|Alias|User|Group|UMask|` +
		`Restart\w*|StartLimit\w+|Timeout\w*Sec|Limit(NOFILE|NPROC|CORE)|PIDFile|(Runtime|State|Logs)Directory\w*|Standard\w+|Syslog\w+|` +
		`ExecStop|ExecReload|Kill\w+|SuccessExitStatus|NotifyAccess|PermissionsStartOnly|OOMScoreAdjust|Nice|IOScheduling\w+|NoNewPrivileges|` +
		`Protect(Kernel\w+|ControlGroups|Clock|Hostname|Proc|Home)|Private(Devices|Users|Tmp)|Restrict\w+|SystemCall\w+|LockPersonality|` +
		`MemoryDenyWriteExecute|CapabilityBoundingSet|RemoveIPC)$`)
	// watcherImage matches the sidecars that only observe a server.
	watcherImage = regexp.MustCompile(`exporter|metrics|prometheus|fluent|filebeat`)
	// releaseInTag matches the release in the name of an image, such as etcd:v3.5.15-0 or redis:7-alpine.
	releaseInTag = regexp.MustCompile(`:v?(\d+(?:\.\d+){0,2})(?:[-_][^:/]*)?(?:@.*)?$`)
	// newestInTag matches the names of images that follow the newest release.
	newestInTag = regexp.MustCompile(`^[^:@]+(:latest|:alpine)?$`)
)

// ignores notes a field that faultline does not know.
func (in *Input) ignores(at conffile.Line, field string) {
	in.differs(conffile.Kind(field), at, "the test ignores "+field+".", "")
}

// noteLeftOut notes an object that runs no server.
func (in *Input) noteLeftOut(o object) {
	if !harmlessObject.MatchString(o.Kind) {
		text := fmt.Sprintf("%s: the test leaves out the %s %s.", o.file.Path, o.Kind, o.Metadata.Name)
		in.differences.Add(conffile.Difference{Kind: conffile.Services, Text: text})
	}
}

// noteRelease takes the release from the image of a server. The tag of an image with another name may count anything.
func (in *Input) noteRelease(at conffile.Line, image string) {
	match := releaseInTag.FindStringSubmatch(image)
	isOfVendor := in.kind.Images.MatchString(repositoryOf(image))
	switch {
	case isOfVendor && match != nil && cmp.Or(in.Release, match[1]) == match[1]:
		in.Release = match[1]
	case isOfVendor && match != nil:
		in.differs(conffile.OtherRelease, at, "this server has the release "+match[1]+", but the test has one release for all.", "Name it with --version.")
	case !isOfVendor || !newestInTag.MatchString(path.Base(image)):
		in.differs(conffile.OtherRelease, at, "the name of the image does not tell its release.", "Name it with --version.")
	}
}

// noteUnfilled notes a variable whose value only Kubernetes knows, unless nothing reads it.
func (in *Input) noteUnfilled(at conffile.Line, name string) {
	use := regexp.MustCompile(`\$[({]?` + regexp.QuoteMeta(name) + `\b`)
	isOfServer := strings.HasPrefix(name, "ETCD_") || strings.HasPrefix(name, "ZOO_")
	if isOfServer || slices.ContainsFunc(in.Files, func(f conffile.File) bool { return use.MatchString(f.Text) }) {
		in.differs(conffile.Value, at, "faultline cannot fill the variable "+name+".",
			"In a copy of the manifest, give it the value that “kubectl exec POD -- printenv "+name+"” prints.")
	}
}

// noteUnread notes what a workload with servers has beside their commands, variables and volumes.
func (in *Input) noteUnread(r replica) {
	spec, fields := r.spec(), r.Spec.Template.Spec.fields
	headless := slices.IndexFunc(in.objects, func(o object) bool {
		return o.Kind == "Service" && o.Metadata.Name == r.Spec.ServiceName && o.selects(r)
	})
	hasServices := slices.ContainsFunc(in.objects, func(o object) bool { return o.Kind == "Service" })
	hasOthers := *cmp.Or(r.Spec.Replicas, new(1)) > 1
	if r.Spec.ServiceName != "" && hasOthers && hasServices && headless < 0 {
		in.differs(conffile.Services, r.at(r.Spec.Template.Spec.line), "no Service with the name "+r.Spec.ServiceName+
			" selects these pods, so Kubernetes gives them no host names, but the test does.", "If that Service exists, add it with --config.")
	}
	// A probe that needs the other servers does no harm at the start if these start and are found without it.
	startsUnready := !hasOthers || headless >= 0 && in.objects[headless].Spec.NotReady && r.Spec.Policy == "Parallel"
	for _, c := range spec.Containers {
		if !in.kind.runsIn(c) {
			if !watcherImage.MatchString(c.value.Name + c.value.Image) {
				in.differs(conffile.Services, r.at(c.line), "the test leaves out the container "+c.value.Name+".", "")
			}
			continue
		}
		fields = slices.Concat(fields, c.fields)
		for _, probe := range probesOf(c) {
			name, _, _ := strings.Cut(probe, " ")
			if !in.kind.Alive.MatchString(probe) && (name == "livenessProbe" || !startsUnready) {
				in.differs(conffile.Probes, r.at(c.line), "the test does not run the "+name+", which can restart a pod or hide it from the others.", "")
			}
		}
		if cmp.Or(c.value.Security.User, spec.Security.User) != 0 && spec.Security.Group == 0 {
			in.differs("securityContext", r.at(c.line), "without an fsGroup, runAsUser may not be allowed to write to a volume, but the test runs as root.", "")
		}
	}
	for pair := range slices.Chunk(fields, 2) {
		isEmpty := len(pair[1].Content) == 0 && (pair[1].Value == "" || pair[1].Value == "false")
		if !isEmpty && !harmlessInPod.MatchString(pair[0].Value) {
			in.ignores(r.at(pair[0].Line), pair[0].Value)
		}
	}
}

// probesOf returns the name of each probe of a container, followed by a space and its fields.
func probesOf(c container) (all []string) {
	for pair := range slices.Chunk(c.fields, 2) {
		if strings.HasSuffix(pair[0].Value, "Probe") {
			text, _ := yaml.Marshal(pair[1]) // it was read as YAML
			all = append(all, pair[0].Value+" "+string(text))
		}
	}
	return all
}
