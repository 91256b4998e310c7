package zookeeper

import (
	"cmp"
	"context"
	slashed "path"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
	"github.com/faultline-dev/faultline/clients/internal/formed"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

const (
	// essential matches the keys without which the servers do not start, or fail over at another pace. fixed matches
	// those that say what the deployment is.
	essential = `tickTime|initLimit|syncLimit`
	fixed     = `(server|group|weight)\.\d+|clientPort\w*|data(Log)?Dir|dynamicConfigFile|version|4lw\..*`
	whitelist = "4lw.commands.whitelist"
)

// A deployment is ZooKeeper with an operator's files. Each of its lists has an entry for each node.
type deployment struct {
	servers  []server
	machines deployed.Machines
	homes    []*cluster.Home
	folders  [][]deployed.Folder
	// areDescribed is set if each node has files of its own.
	areDescribed bool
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
	d := &deployment{areDescribed: in.LastNode() > 1 && in.Described() > 0}
	if err := d.readUpTo(in, max(1, in.LastNode(), in.Pods())); err != nil {
		return clients.System{}, err
	}
	count, err := in.Count(max(1, len(d.listed())))
	if err == nil {
		err = d.readUpTo(in, count)
	}
	if err != nil {
		return clients.System{}, err
	}
	d.place(in.Pods() > 0)
	if d.homes, err = d.machines.Homes(d.areOne()); err != nil {
		return clients.System{}, err
	}
	for _, s := range d.servers {
		folders := []deployed.Folder{s.FolderOf("dataDir", s.Settings.Value("dataDir"))}
		if own := s.Settings.Value("dataLogDir"); own != "" {
			folders = append(folders, s.FolderOf("dataLogDir", own))
		}
		d.folders = append(d.folders, folders)
	}
	about := usualDeployment()
	about.Account = in.Account(d.programs(), essential, fixed)
	about.Nodes = d.machines.Describe()
	return d.system(about), nil
}

// readUpTo reads the servers of further nodes, and changes what no container can do.
func (d *deployment) readUpTo(in *deployed.Input, count int) error {
	for len(d.servers) < count {
		s, err := readServer(in, len(d.servers)+1)
		if err != nil {
			return err
		}
		s.RemoveKeys(conffile.TLS, `ssl.*|(client\.)?portUnification|admin\.(forceHttps|portUnification)`)
		s.RemoveKeys(conffile.SASL, `authProvider.*|quorum\.auth.*|kerberos\..*|jaasLoginRenew|requireClientAuthScheme|`+
			`sessionRequireClientSASLAuth|enforce\.auth.*`)
		s.RemoveKeys(conffile.Container, `metricsProvider\..*|traceFile`)
		s.RemoveKeys(conffile.Logs, `log\.(dir|file)|root\.logger`)
		if allowed := s.Settings.Value(whitelist); strings.Contains(s.Probes, "ruok") && !strings.Contains(allowed, "ruok") && allowed != "*" {
			s.Differs(conffile.Probes, "a probe sends ruok, which "+whitelist+" does not allow, but the test runs no probes.", "")
		}
		s.SetIn(conffile.Access, conffile.Arguments, whitelist, "*")
		s.Needs(heapKey)
		d.servers = append(d.servers, s)
	}
	return nil
}

func (d *deployment) programs() (all []*deployed.Program) {
	for _, s := range d.servers {
		all = append(all, s.Program)
	}
	return all
}

func (d *deployment) system(about conffile.Deployment) clients.System {
	about.Note("For the workloads with TTL znodes, faultline sets extendedTypesEnabled. Of the options of " +
		"the JVM, the servers get only the properties of ZooKeeper and the size of the heap, by default 64 MiB.")
	if d.areOne() {
		about.Note(deployed.OnOneMachine)
	}
	if len(d.servers) > 1 {
		about.EmptyDisk.Fault = "erase"
	}
	about.Session = d.session()
	deployed.NoteVolatile(&about, d.programs())
	d.noteFlaws(&about)
	s := deployed.System(System(), about, "ttl-nodes")
	deployed.SetDefault(s, "session", about.Session.String()).Max = ""
	s.Pod, s.Leader.Failover, s.Admin.Members, s.Config.Settings = d.pod, d.failover, nil, d.settings
	s.Config.Check = func(o options.Values) error { return cmp.Or(tunings().Check(o), offer().Check(o)) }
	byViews := formed.ByViewsOrKey(func(ctx context.Context, t clients.Target) (formed.View, error) {
		v, err := view(ctx, d.serving(ctx, t))
		v.Size = 0 // it does not count observers
		return v, err
	}, Open)
	s.Startup.Formed = func(ctx context.Context, nodes []clients.Target) error {
		return cmp.Or(notStandalone(ctx, nodes), byViews(ctx, nodes))
	}
	if d.hasSilentLeader() {
		return d.withSilentLeader(s)
	}
	return s
}

// usualTick is ZooKeeper's tickTime, in milliseconds.
const usualTick = 3000

func tickOf(p *deployed.Program) time.Duration {
	return time.Duration(p.Settings.Number("tickTime", usualTick)) * time.Millisecond
}

func (d *deployment) failover(o options.Values) (longest time.Duration) {
	for _, s := range d.servers {
		p := s.With(o)
		longest = max(longest, time.Duration(p.Settings.Number("syncLimit", syncLimit)+electionTicks)*tickOf(p))
	}
	return longest
}

// session returns a timeout that the servers grant as it is requested.
func (d *deployment) session() time.Duration {
	const wanted = 10 * time.Second // it outlasts a restart
	p := d.servers[0].Program
	limit := func(key string, ticks int) time.Duration {
		if given := p.Settings.Number(key, -1); given > 0 {
			return time.Duration(given) * time.Millisecond
		}
		return time.Duration(ticks) * tickOf(p)
	}
	return min(max(wanted, limit("minSessionTimeout", leastTicks)), limit("maxSessionTimeout", mostTicks))
}

// settings asks a server, and reads in its files what it does not tell. It syncs unless the value is "no".
func (d *deployment) settings(ctx context.Context, t clients.Target) (options.Values, error) {
	own := d.servers[deployed.Index(t.Node.Name)].With(t.Options)
	asked := d.serving(ctx, t)
	found, err := serverSettings(ctx, asked)
	if _, isKnown := found[forceSync]; found != nil && (!isKnown || asked.Node.Name != t.Node.Name) {
		found[forceSync], err = "yes", nil
		if own.Settings.Value(forceSync) == "no" {
			found[forceSync] = "no"
		}
	}
	return found, err
}

func (d *deployment) pod(l cluster.Launch) (cluster.Pod, error) {
	i := deployed.Index(l.Node)
	p, id, data := d.servers[i].With(l.Options), d.servers[i].id, d.folders[i][0].Path
	c := p.Container("db", d.folders[i])
	c.Image, c.Configs[slashed.Join(data, "myid")] = image().Ref(l.Version), id+"\n"
	flags := strings.Join(append([]string{jvmFlags(l.Options)}, p.In(conffile.Arguments).Texts()...), " ")
	c.Env["ZOO_ID"], c.Env["ZOO_JVM"] = id, flags
	c.Env["ZOO_MY_ID"], c.Env["JVMFLAGS"], c.Env["ZOO_DATA_DIR"], c.Env["ZOO_DATA_LOG_DIR"] = id, flags, data, c.Data // for --image
	return cluster.Pod{Containers: []cluster.Container{c}, Home: d.homes[i]}, nil
}

// usualDeployment returns what files and Compose services have in common. A fresh JVM is slow, and a request that times
// out can block a lock for a whole session.
func usualDeployment() conffile.Deployment {
	return conffile.Deployment{
		Options: map[string]string{"reads": readQuorum, "timeout": "3s", "hold": "2s", "contention": "2"},
		Key:     func(line string) string { return parsed(conffile.Line{Text: line}).Key },
		Flaws:   signs(),
		Backup:  backup, RestorePage: restorePage,
	}
}
