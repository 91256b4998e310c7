package etcd

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/release"
	"github.com/faultline-dev/faultline/options"
)

const (
	// essential matches the keys that are valid only together, and fixed those that say what the deployment is.
	essential = `heartbeat-interval|election-timeout`
	fixed     = `name|` + urlKeys + `|initial-cluster.*|data-dir|wal-dir`
)

// A deployment is etcd with an operator's files. Each of its lists has an entry for each node.
type deployment struct {
	programs []*deployed.Program
	machines deployed.Machines
	members  []entry
	homes    []*cluster.Home
	folders  [][]deployed.Folder
}

// deploy implements clients.System.Config.Deploy.
func deploy(r conffile.Request) (clients.System, error) {
	in, err := deployed.Read(r, kind())
	if err != nil {
		return clients.System{}, err
	}
	system, err := deployOf(in)
	return system, in.Explain(err)
}

func deployOf(in *deployed.Input) (clients.System, error) {
	d, about := &deployment{}, usualDeployment()
	if err := d.readUpTo(in, max(1, in.LastNode(), in.Pods()), &about); err != nil {
		return clients.System{}, err
	}
	isDiscovery := deployed.HasKey(`discovery(-srv|-endpoints)?`)
	discovers := slices.ContainsFunc(d.programs[0].Settings, isDiscovery)
	usual := max(1, len(listed(d.programs)))
	if discovers {
		usual = 3
	}
	count, err := in.Count(usual)
	if err == nil {
		err = d.readUpTo(in, count, &about)
	}
	if err != nil {
		return clients.System{}, err
	}
	for _, p := range d.programs {
		p.RemoveKeys(conffile.Extensions, `discovery(-srv|-endpoints)?`)
		p.RemoveKeys(conffile.Container, `discovery.*|.*distributed-tracing.*|auth-token`)
	}
	d.place(in.Pods() > 0, discovers)
	if d.homes, err = d.machines.Homes(d.areOne()); err != nil {
		return clients.System{}, err
	}
	for _, p := range d.programs {
		d.folders = append(d.folders, foldersOf(p))
		about.Warnings = append(about.Warnings, d.notePlace(p)...)
		p.Needs("quota-backend-bytes")
	}
	warnings := about.Warnings
	about.Account = in.Account(d.programs, essential, fixed)
	about.Nodes, about.Warnings = d.machines.Describe(), warnings
	if count == 1 && in.Nodes == 0 {
		about.Note("The files list no other member; if yours has some, pass their files too, or add --nodes 3.")
	}
	return d.system(about), nil
}

// readUpTo reads the programs of further nodes, and changes what no container can do.
func (d *deployment) readUpTo(in *deployed.Input, count int, about *conffile.Deployment) error {
	for len(d.programs) < count {
		p, warnings, err := readMember(in, len(d.programs)+1)
		if err != nil {
			return err
		}
		for _, l := range p.Settings.Where(deployed.HasKey(urlKeys + "|" + initialCluster)) {
			p.Update(conffile.TLS, l, strings.ReplaceAll(l.Value, "https://", "http://"))
		}
		p.RemoveKeys(conffile.TLS, `.*(cert|key|ca|crl)-file|.*cert-auth|.*auto-tls|.*cert-allowed-.*|.*-transport-security|`+
			`cipher-suites|tls-.*|self-signed-cert-validity`)
		p.RemoveKeys(conffile.Logs, `logger|log-(outputs|level|format|rotation.*)|enable-log-rotation`)
		d.programs, about.Warnings = append(d.programs, p), append(about.Warnings, warnings...)
	}
	return nil
}

func foldersOf(p *deployed.Program) []deployed.Folder {
	usual := cmp.Or(p.Settings.Value(nameKey), "default") + ".etcd"
	folders := []deployed.Folder{p.FolderOf("data-dir", cmp.Or(p.Settings.Value("data-dir"), usual))}
	if own := p.Settings.Value("wal-dir"); own != "" {
		log := p.FolderOf("wal-dir", own)
		log.Path = path.Dir(log.Path) // etcd prepares its log beside that folder, and then renames it
		folders = append(folders, log)
	}
	return folders
}

func (d *deployment) system(about conffile.Deployment) clients.System {
	if d.areOne() {
		about.Note(deployed.OnOneMachine)
	}
	if slices.ContainsFunc(d.programs, hasJoined) {
		about.Note("The files are those of a cluster that exists, so faultline first founds one with all members. " +
			"A member that has lost its data starts with its own flags.")
	}
	if len(d.programs) > 1 {
		about.EmptyDisk = conffile.Cue{Fault: "erase", Repair: "removes the member and adds a new one, as etcd documents"}
		if i := slices.IndexFunc(d.programs, isFounder); i >= 0 {
			about.EmptyDisk.Node = d.programs[i].Node()
		}
	}
	deployed.NoteVolatile(&about, d.programs)
	d.noteFlaws(&about)
	s := deployed.System(System(), about)
	s.Pod, s.Leader.Failover, s.Admin.Members, s.Config.Settings = d.pod, d.failover, d.newMembers, d.settings
	s.Admin.Readmit = d.readmit
	s.Config.Check = func(o options.Values) error { return cmp.Or(tunings().Check(o), offer().Check(o)) }
	s.Admin.Tasks = append(s.Admin.Tasks, fillTask())
	return s
}

// usualElection is etcd's election timeout, in milliseconds.
const usualElection = 1000

// failover allows for a second election. Each follower waits for between one and two timeouts.
func (d *deployment) failover(o options.Values) (longest time.Duration) {
	for _, p := range d.programs {
		longest = max(longest, 3*time.Duration(p.With(o).Settings.Number("election-timeout", usualElection))*time.Millisecond)
	}
	return longest
}

// settings asks a member, and reads in its files what it does not tell.
func (d *deployment) settings(ctx context.Context, t clients.Target) (options.Values, error) {
	found, err := serverSettings(ctx, t)
	if _, isKnown := found[unsafeNoSync]; found != nil && !isKnown {
		value := d.programs[deployed.Index(t.Node.Name)].With(t.Options).Settings.Value(unsafeNoSync)
		found[unsafeNoSync], err = cmp.Or(value, "false"), nil
	}
	return found, err
}

func (d *deployment) pod(l cluster.Launch) (cluster.Pod, error) {
	i := deployed.Index(l.Node)
	p := d.programs[i].With(l.Options)
	server := d.container(p, l)
	if slices.ContainsFunc(d.programs, func(other *deployed.Program) bool { return hasJoined(other.With(l.Options)) }) {
		own := server
		p.Set("", initialState, "new")
		p.Set("", initialCluster, listOf(d.members))
		p.RemoveKeys("", initialToken)
		server = d.container(p, l) // a member with data ignores these settings
		server.ErasedArgs, server.ErasedEnv, server.ErasedConfigs = append([]string{}, own.Args...), own.Env, own.Configs
	}
	return cluster.Pod{Containers: []cluster.Container{server}, Home: d.homes[i]}, nil
}

func (d *deployment) container(p *deployed.Program, l cluster.Launch) cluster.Container {
	p, usual := p.Clone(), container(l, nil)
	if release.Before(l.Version, "3.5") {
		p.Set("", "logger", "zap")
	}
	c := p.Container(usual.Name, d.folders[deployed.Index(p.Node())])
	c.Image, c.Entrypoint, c.Args = usual.Image, usual.Entrypoint, argumentsOf(p.In(conffile.Arguments))
	if p.Main != conffile.Arguments {
		c.Args = []string{"--" + fileFlag, p.Main}
	}
	if own := p.In(p.Main); p.Main != conffile.Arguments && (p.IsChanged(p.Main) || len(own) > 0 && own[0].Path != own[len(own)-1].Path) {
		c.Configs[p.Main] = asYAML(own)
	}
	for _, v := range slices.Concat(p.In(conffile.Environment), p.In(ofRuntime)) {
		name, _, _ := strings.Cut(v.Text, "=")
		c.Env[name] = v.Value
	}
	maps.Copy(c.Env, usual.Env)
	return c
}

// newMembers implements clients.System.Admin.Members for the names and addresses of the files.
func (d *deployment) newMembers(c cluster.Cluster, rt cluster.Runtime, o options.Values) (cluster.Members, error) {
	return membersOf(c, rt, roster{
		entry: func(node string) entry { return d.members[deployed.Index(node)] },
		rejoin: func(server *cluster.Container, node, list string) {
			p := d.programs[deployed.Index(node)].With(o)
			p.Set("", initialState, "existing")
			p.Set("", initialCluster, list)
			p.RemoveKeys("", forceNew)
			joining := d.container(p, cluster.Launch{})
			server.Args, server.Env, server.Configs = joining.Args, joining.Env, joining.Configs
		},
	})
}

// usualDeployment returns what files and Compose services have in common. etcd documents that its mutex alone protects
// no data.
func usualDeployment() conffile.Deployment {
	return conffile.Deployment{
		Options: map[string]string{"recipe": recipeGuarded, "lock:ttl": "8s", "hold": "2s", "contention": "2"},
		Full:    conffile.Cue{Fault: "admin:" + deployed.FillTask, Lines: lowQuota, Repair: "compacts, defragments and disarms the alarm"},
		Key:     func(line string) string { return strings.TrimLeft(strings.SplitN(line, "=", 2)[0], "-") },
		Flaws:   signs(),
		Backup:  backup, RestorePage: restorePage,
	}
}
