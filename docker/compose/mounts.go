package compose

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/faultline-dev/faultline/clients/conffile"
)

// Volume is a folder of a container that lies in a new volume of the run. No path of the user's
// machine and no existing volume is ever mounted.
type Volume struct {
	Target string
	// Source identifies the volume among all services. It is "" if each container has its own.
	Source string
	// Seed is a folder of this machine with whose copy the volume begins, or "".
	Seed string
	// Bind is true if the volume replaces a folder of this machine, and so hides the image's files.
	Bind bool
	// Data is true if disk faults reach the volume.
	Data     bool
	ReadOnly bool
}

// Copy is a file or folder that a container gets before its first start.
type Copy struct {
	Target string
	// Path is a file or folder of this machine. If it is "", the copy is a file with Content, or an
	// empty folder if Target ends with a slash.
	Path, Content string
	// Mode, UID and GID apply to Content.
	Mode     int64
	UID, GID int

	readOnly bool // in the Compose file; a copy is always writable
}

// DataVolumes returns the volumes that disk faults reach.
func (s *Service) DataVolumes() (data []Volume) {
	for _, v := range s.Volumes {
		if v.Data {
			data = append(data, v)
		}
	}
	return data
}

// WithNewData returns a service whose data volumes are new ones. id tells them from all others.
func (s *Service) WithNewData(id string) *Service {
	erased := *s
	erased.Volumes = slices.Clone(s.Volumes)
	for i, v := range erased.Volumes {
		if v.Data {
			erased.Volumes[i].Source = id + "\x00" + v.Target
		}
	}
	return &erased
}

// hasPreparedData reports whether a job mounts one of a service's data volumes.
func (p *Project) hasPreparedData(s *Service) bool {
	return slices.ContainsFunc(s.DataVolumes(), func(v Volume) bool { return len(p.usersOf(v.Source)) > 1 })
}

// mounts sets the volumes and copies of a service. data are its data folders if the user has named them.
func (src *source) mounts(s *Service, in types.ServiceConfig, data []string) error {
	s.Tmpfs = map[string]string{}
	for _, text := range in.Tmpfs {
		target, how, _ := strings.Cut(text, ":")
		s.Tmpfs[path.Clean(target)] = how
	}
	for _, v := range in.Volumes {
		v.Target = path.Join("/", v.Target)
		if err := src.mount(s, v, data); err != nil {
			return fmt.Errorf("the mount at %s: %w", v.Target, err)
		}
	}
	for _, folder := range data {
		if !slices.ContainsFunc(s.Volumes, func(v Volume) bool { return v.Target == folder }) {
			s.Volumes = append(s.Volumes, Volume{Target: folder, Data: true})
		}
	}
	slices.SortFunc(s.Volumes, func(a, b Volume) int { return strings.Compare(a.Target, b.Target) })
	for _, c := range in.Configs {
		if err := src.file(s, types.FileReferenceConfig(c), types.FileObjectConfig(src.Configs[c.Source]), false); err != nil {
			return fmt.Errorf("the config %s: %w", c.Source, err)
		}
	}
	for _, c := range in.Secrets {
		if err := src.file(s, types.FileReferenceConfig(c), types.FileObjectConfig(src.Secrets[c.Source]), true); err != nil {
			return fmt.Errorf("the secret %s: %w", c.Source, err)
		}
	}
	return s.checkTargets()
}

// targets returns the paths of all mounts and copies.
func (s *Service) targets() (targets []string) {
	for _, v := range s.Volumes {
		targets = append(targets, v.Target)
	}
	for _, c := range s.Copies {
		targets = append(targets, c.Target)
	}
	for target := range s.Tmpfs {
		targets = append(targets, target)
	}
	return targets
}

// checkTargets returns an error if a mount would cover the kernel's files or faultline's.
func (s *Service) checkTargets() error {
	for _, t := range s.targets() {
		if t == "/" || within(t, "/proc") || within(t, "/sys") || strings.HasPrefix(t, "/.faultline") {
			return fmt.Errorf("nothing can be mounted at %s", t)
		}
	}
	return nil
}

func (src *source) mount(s *Service, v types.ServiceVolumeConfig, data []string) error {
	isData := !v.ReadOnly && data == nil || slices.Contains(data, v.Target)
	switch v.Type {
	case types.VolumeTypeTmpfs:
		s.Tmpfs[v.Target] = ""
	case types.VolumeTypeBind:
		return src.bind(s, v, data)
	case types.VolumeTypeVolume:
		if v.Volume != nil && v.Volume.Subpath != "" {
			return errors.New("subpath is not supported; use a volume of its own")
		}
		if known := src.Volumes[v.Source]; bool(known.External) || known.Driver != "" && known.Driver != "local" || known.DriverOpts != nil {
			src.notes.add(conffile.Assumed, "an empty local volume replaces the volume "+v.Source, s.Name)
		}
		s.Volumes = append(s.Volumes, Volume{Target: v.Target, Source: v.Source, Data: isData, ReadOnly: v.ReadOnly})
	default:
		return fmt.Errorf("the type %s is not supported; use a volume, a folder or tmpfs", v.Type)
	}
	return nil
}

var (
	// dataPath matches the paths at which servers usually keep their data or logs.
	dataPath = regexp.MustCompile(`(?i)^/var/(lib|log)/|/(pg)?data(dir|log|base)?[-_\d]*(/|$)|[-_]data$|/(db|storage|logs?)$`)
	// configPath matches the paths that hold configuration even if they lie in such a folder.
	configPath = regexp.MustCompile(`(?i)^/etc/|/(conf[^/]*|certs?|ssl|tls|scripts?|plugins?|[^/]*\.d)$`)
)

// bind replaces a mounted file or folder of this machine. A data folder begins empty, since the
// user's real data would spoil the checks. All else is copied.
func (src *source) bind(s *Service, v types.ServiceVolumeConfig, data []string) error {
	volume := Volume{Target: v.Target, Source: filepath.Clean(v.Source), Bind: true, ReadOnly: v.ReadOnly}
	info, err := os.Stat(v.Source)
	switch missing := errors.Is(err, fs.ErrNotExist); {
	case slices.Contains(data, v.Target):
		volume.Data = true
	case missing && path.Ext(v.Target) != "" && path.Ext(v.Target) == filepath.Ext(v.Source) && path.Ext(v.Target) != ".d":
		return fmt.Errorf("the file %s does not exist", v.Source)
	case missing: // Compose would create an empty folder
		volume.Data = data == nil && !v.ReadOnly
	case err != nil:
		return err
	case info.Mode().IsRegular():
		s.Copies = append(s.Copies, Copy{Target: v.Target, Path: v.Source, readOnly: v.ReadOnly})
		return nil
	case !info.IsDir():
		return fmt.Errorf("%s is a socket, a pipe or a device of this machine", v.Source)
	case data != nil || v.ReadOnly || configPath.MatchString(v.Target):
		volume.Seed = v.Source
	case isEmpty(v.Source):
		volume.Data = true
	case dataPath.MatchString(v.Target):
		volume.Data = true
		src.notes.add(conffile.Assumed, v.Target+" counts as a data folder, and begins empty; if the service needs its files, "+
			"name the data folders under compose.data", s.Name)
	default:
		volume.Seed = v.Source
		src.diskNotes.add(conffile.Assumed, v.Target+" is a copy of the mounted folder; if it holds data, name it under compose.data", s.Name)
	}
	s.Volumes = append(s.Volumes, volume)
	return nil
}

// isEmpty reports whether a folder has only files that keep it in version control.
func isEmpty(folder string) bool {
	entries, err := os.ReadDir(folder)
	matters := func(e fs.DirEntry) bool { return !strings.HasPrefix(e.Name(), ".git") && e.Name() != ".keep" }
	return err == nil && !slices.ContainsFunc(entries, matters)
}

// file adds the copy of a config or a secret.
func (src *source) file(s *Service, ref types.FileReferenceConfig, from types.FileObjectConfig, secret bool) error {
	c := Copy{Target: cmp.Or(ref.Target, ref.Source), Path: from.File, Content: from.Content, Mode: 0o444}
	if secret && !path.IsAbs(c.Target) {
		c.Target = path.Join("/run/secrets", c.Target)
	}
	c.Target = path.Join("/", c.Target)
	if ref.Mode != nil {
		c.Mode = int64(*ref.Mode)
	}
	c.UID, _ = strconv.Atoi(ref.UID) // root, unless it is a number
	c.GID, _ = strconv.Atoi(ref.GID)
	switch {
	case bool(from.External):
		return errors.New("it is external; give it a file or a variable")
	case from.Environment != "":
		value, set := src.Environment[from.Environment]
		if !set {
			return fmt.Errorf("the variable %s is not set", from.Environment)
		}
		c.Content = value
		src.remember(from.Environment, value)
	case from.File != "":
		info, err := os.Stat(from.File)
		if err != nil {
			return err
		}
		if !info.Mode().IsRegular() {
			return fmt.Errorf("%s is not a regular file", from.File)
		}
	}
	if secret {
		src.secrets.Secret(ref.Source, cmp.Or(c.Content, textOf(c.Path)))
	}
	s.Copies = append(s.Copies, c)
	return nil
}

// assignVolumes decides which volumes disk faults reach. The faults' file system lies inside one
// container, so no other container may use such a volume while that one runs.
func (p *Project) assignVolumes(n *notes) {
	for _, s := range p.Services {
		var kept []Volume
		for _, v := range s.Volumes {
			users := p.usersOf(v.Source)
			shared := v.Source != "" && (len(s.Nodes) > 1 || slices.ContainsFunc(users, func(other *Service) bool {
				return other != s && (!other.Job || !p.precedes(other, s))
			}))
			if v.Data && shared && !s.Job {
				n.add("shared-volume", "disk faults do not reach "+v.Target+", since several containers share it", s.Name)
			}
			v.Data = v.Data && !shared && !s.Job
			nested := slices.ContainsFunc(kept, func(outer Volume) bool { return outer.Data && within(v.Target, outer.Target) })
			switch {
			case !nested || shared && v.Seed == "" || len(users) > 1 && v.Seed == "":
				kept = append(kept, v)
			case v.Seed != "": // it becomes a part of the data folder around it
				s.Copies = append(s.Copies, Copy{Target: v.Target, Path: v.Seed, readOnly: v.ReadOnly})
			default:
				s.Copies = append(s.Copies, Copy{Target: v.Target + "/", Mode: 0o777, readOnly: v.ReadOnly})
			}
		}
		if s.Volumes = kept; !s.Job && s.DataVolumes() == nil {
			n.add(conffile.Assumed, "disk faults reach no data, since it has no volume of its own; name its data folder under compose.data", s.Name)
		}
	}
}

// protectReadOnly decides which mounts with :ro stay read-only, and warns of the others. Only a whole volume can be
// read-only, and only if nothing else must be created in it.
func (p *Project) protectReadOnly(n *notes) {
	const note = "the service can change its copies of files with :ro; " +
		"only a whole folder without mounts below it stays read-only"
	for _, s := range p.Services {
		writable := slices.ContainsFunc(s.Copies, func(c Copy) bool { return c.readOnly })
		for i, v := range s.Volumes {
			below := func(target string) bool { return strings.HasPrefix(target, v.Target+"/") }
			if v.ReadOnly && (v.Data || slices.ContainsFunc(s.targets(), below)) {
				s.Volumes[i].ReadOnly, writable = false, true
			}
		}
		if writable {
			n.add(kindOfWriting(s), note, s.Name)
		}
	}
}

// kindOfWriting says whether it matters that a service can change its read-only files. A sentinel starts only if it can.
func kindOfWriting(s *Service) conffile.Kind {
	if sentinelName.MatchString(strings.Join(s.Command, " ")) {
		return "readOnly"
	}
	return conffile.Container
}

// usersOf returns the services that mount a volume.
func (p *Project) usersOf(source string) (users []*Service) {
	for _, s := range p.Services {
		if source != "" && slices.ContainsFunc(s.Volumes, func(v Volume) bool { return v.Source == source }) {
			users = append(users, s)
		}
	}
	return users
}

// precedes reports whether a service waits for another, directly or through others.
func (p *Project) precedes(first, then *Service) bool {
	waiting := []string{then.Name}
	for i := 0; i < len(waiting); i++ {
		for name := range p.Named(waiting[i]).Needs {
			if !slices.Contains(waiting, name) {
				waiting = append(waiting, name)
			}
		}
	}
	return slices.Contains(waiting[1:], first.Name)
}

// mountedSettings returns the texts of the small files that a service mounts, and of the files with settings that lie
// directly in its mounted folders, by their paths in the container.
func (s *Service) mountedSettings() map[string]string {
	texts := map[string]string{}
	addFolder := func(folder, target string) {
		entries, _ := os.ReadDir(folder) // the run reports a folder that it cannot copy
		for _, e := range entries {
			if slices.Contains([]string{".conf", ".cfg", ".env"}, filepath.Ext(e.Name())) {
				texts[path.Join(target, e.Name())] = textOf(filepath.Join(folder, e.Name()))
			}
		}
	}
	for _, v := range s.Volumes {
		addFolder(v.Seed, v.Target)
	}
	for _, c := range s.Copies {
		addFolder(c.Path, c.Target)
		texts[c.Target] = cmp.Or(c.Content, textOf(c.Path))
	}
	return texts
}

// textOf returns the content of a small regular file, or "".
func textOf(path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > maxFileSize {
		return ""
	}
	content, _ := os.ReadFile(path) // the run reports a file that it cannot copy
	return string(content)
}
