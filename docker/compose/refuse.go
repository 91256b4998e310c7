package compose

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/faultline-dev/faultline/clients/conffile"
)

// refusal returns why a service cannot run in a test, or "".
func refusal(s types.ServiceConfig, job bool) string {
	for _, reason := range []string{hostAccess(s), unsupported(s, job), buildRefusal(s.Build)} {
		if reason != "" {
			return reason
		}
	}
	return ""
}

// hostCapabilities are the capabilities with which a container can change its host.
const hostCapabilities = "ALL SYS_ADMIN SYS_MODULE SYS_RAWIO SYS_BOOT SYS_TIME"

// hostAccess returns how a service could reach the user's machine, or "".
func hostAccess(s types.ServiceConfig) string {
	for _, name := range s.CapAdd {
		if slices.Contains(strings.Fields(hostCapabilities), strings.TrimPrefix(strings.ToUpper(name), "CAP_")) {
			return "with the capability " + name + " it could change this machine"
		}
	}
	for _, v := range s.Volumes {
		if v.Type == types.VolumeTypeBind || v.Type == types.VolumeTypeNamedPipe {
			if reason := hostPath(v.Source); reason != "" {
				return reason
			}
		}
	}
	shares := [][2]string{{"pid", s.Pid}, {"ipc", s.Ipc}, {"uts", s.Uts}, {"userns_mode", s.UserNSMode}, {"cgroup", s.Cgroup}}
	for _, share := range shares {
		if share[1] == "host" {
			return "with " + share[0] + ": host it would share a namespace with this machine"
		}
	}
	reserved := s.Deploy != nil && s.Deploy.Resources.Reservations != nil && s.Deploy.Resources.Reservations.Devices != nil
	switch {
	case s.Privileged:
		return "it is privileged, so it could change this machine"
	case s.NetworkMode == "host":
		return "it uses the host's network, where faults would hit this machine"
	case len(s.Devices) > 0 || len(s.DeviceCgroupRules) > 0 || len(s.Gpus) > 0 || reserved:
		return "it uses devices of this machine"
	case s.UseAPISocket:
		return "it uses the engine's socket, with which it could change your other containers"
	}
	return ""
}

var engineSocket = regexp.MustCompile(`(docker|podman|containerd|crio)[^/]*\.sock(\.raw)?$|docker_engine$`)

// hostPath returns why a path of this machine cannot be replaced by a copy, or "".
func hostPath(path string) string {
	path = filepath.Clean(path)
	switch {
	case engineSocket.MatchString(path):
		return "it mounts the engine's socket " + path + ", with which it could change your other containers"
	case within(path, "/dev"):
		return "it mounts " + path + ", and so uses devices of this machine"
	case within(path, "/proc"), within(path, "/sys"), within(path, "/var/lib/docker"),
		slices.Contains([]string{"/", "/run", "/var/run"}, path):
		return "it mounts " + path + ", which belongs to this machine's system"
	}
	return ""
}

// within reports whether a clean path is a folder or lies below it.
func within(path, folder string) bool { return path == folder || strings.HasPrefix(path, folder+"/") }

// unsupported returns a feature without which the service would not be the same, or "".
func unsupported(s types.ServiceConfig, job bool) string {
	shares := func(mode string) bool { return strings.Contains(mode, ":") } // service:NAME or container:NAME
	ownNetwork := slices.Contains([]string{"", "bridge", "default"}, s.NetworkMode)
	switch {
	case !ownNetwork && (!job || strings.HasPrefix(s.NetworkMode, types.ContainerPrefix)):
		return "it has network_mode: " + s.NetworkMode + ", but each node needs its own address in the run's network"
	case shares(s.Pid) || shares(s.Ipc):
		return "it shares a namespace with another container, so faults could not hit it alone"
	case len(s.VolumesFrom) > 0:
		return "volumes_from is not supported, but named volumes are"
	case len(s.ExternalLinks) > 0:
		return "external_links would connect it to containers outside the test"
	case s.Provider != nil || len(s.Models) > 0:
		return "it needs a provider or a model, which run outside containers"
	case len(s.PreStart) > 0 || len(s.PostStart) > 0:
		return "the hooks pre_start and post_start are not supported, but jobs are"
	}
	return ""
}

func buildRefusal(b *types.BuildConfig) string {
	switch {
	case b == nil:
		return ""
	case b.Privileged || len(b.Entitlements) > 0 || b.Network == "host":
		return "its build is privileged or uses the host's network"
	case len(b.Secrets) > 0 || len(b.SSH) > 0 || len(b.AdditionalContexts) > 0:
		return "its build needs secrets, ssh or additional_contexts, so build the image yourself and name it"
	case !filepath.IsAbs(b.Context):
		return "its build context is not a folder of this machine, so build the image yourself and name it"
	}
	return ""
}

// honored are the keys of a service that a run obeys, or that need no line.
const honored = "name image build entrypoint command environment env_file user working_dir shm_size " +
	"hostname container_name links networks extra_hosts network_mode expose volumes tmpfs configs secrets " +
	"depends_on healthcheck scale deploy profiles extends"

// noteIgnored adds a note for each key of a service that a run does not obey.
func (src *source) noteIgnored(s types.ServiceConfig) error {
	keys, err := keysOf(s)
	if err != nil {
		return err
	}
	if s.Deploy != nil {
		below, err := keysOf(s.Deploy)
		if err != nil {
			return err
		}
		for _, key := range below {
			keys = append(keys, "deploy."+key)
		}
	}
	for _, key := range keys {
		switch {
		case slices.Contains(strings.Fields(honored), key), key == "deploy.replicas":
		case key == "ports":
			src.routineNotes.add(conffile.Container, "ports is ignored, since a run publishes no fixed ports", s.Name)
		case key == "restart":
			src.routineNotes.add(conffile.Container, "restart is ignored, since only faultline restarts nodes", s.Name)
		default:
			src.notes.add(kindOfKey(key), key+" is ignored", s.Name)
		}
	}
	for _, other := range src.Services {
		isShared := func(network string) bool { _, has := other.Networks[network]; return has }
		if len(s.Networks) > 0 && len(other.Networks) > 0 && !slices.ContainsFunc(slices.Collect(maps.Keys(s.Networks)), isShared) {
			src.routineNotes.add("networks", "all services share one network of the run, although these have none in common", s.Name)
		}
	}
	return nil
}

// harmless are the ignored keys that change nothing in a server's behaviour under faults.
const harmless = "labels logging tty stdin_open init platform pull_policy ulimits sysctls stop_grace_period cpus cpu_shares mem_reservation " +
	"security_opt cap_add cap_drop deploy.labels deploy.mode deploy.placement deploy.restart_policy deploy.update_config"

func kindOfKey(key string) conffile.Kind {
	switch {
	case slices.Contains(strings.Fields(harmless), key):
		return conffile.Container
	case key == "mem_limit", key == "deploy.resources":
		return conffile.MemoryLimit
	}
	return conffile.Kind(key)
}

// keysOf returns the keys that are set in a part of a Compose file.
func keysOf(part any) ([]string, error) {
	text, err := json.Marshal(part)
	if err != nil {
		return nil, err
	}
	var values map[string]json.RawMessage
	if err := json.Unmarshal(text, &values); err != nil {
		return nil, err
	}
	maps.DeleteFunc(values, func(_ string, v json.RawMessage) bool { return string(v) == "null" || string(v) == "{}" })
	return slices.Sorted(maps.Keys(values)), nil
}
