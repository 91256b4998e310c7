package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/internal/anyserver"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// This file applies what faultline knows about Redis to the services of a Compose file.

var (
	// redisProgram matches the image or the command of Redis and of its fork Valkey.
	redisProgram  = regexp.MustCompile(`(^|[/ :])(redis|valkey)(-server|-sentinel|-cluster|-stack|-stack-server)?([:@ ]|$)`)
	sentinelFlags = regexp.MustCompile(`(?i)(redis-|valkey-|--)sentinel\b|sentinel[\w-]*\.conf`)

	// These match a flag, a line of a file or of a script that writes one, and the variable of Bitnami's images.
	portOfServer   = regexp.MustCompile(`(?m)(?:` + portLine + `|^(?:REDIS|VALKEY)_PORT_NUMBER=)(\d+)`)
	portOfSentinel = regexp.MustCompile(`(?m)(?:` + portLine + `|^(?:REDIS|VALKEY)_SENTINEL_PORT_NUMBER=)(\d+)`)
	// followsPrimary matches the setting of a replica, and the variable of Bitnami's images.
	followsPrimary = regexp.MustCompile(`(?i)(replicaof|slaveof|_MASTER_HOST=)`)
	// watchesName matches the line that makes a sentinel watch a host name, and the variable of Bitnami's images.
	watchesName = regexp.MustCompile(`(?i)(?:sentinel\s+monitor\s+\S+\s+"?|_MASTER_HOST=)([a-z])`)
)

const portLine = `(?:--|^\s*|["']|\\n)port\s+"?`

// slowNames is the flaw of sentinels that watch a host name. Their lookups block, and after 2 s they distrust their clocks.
func slowNames() conffile.Flaw {
	return conffile.Flaw{
		Name: "watches-name", Harms: stopsFailover(), Situations: []string{conffile.NamesAreSlow}, Sign: `\+tilt`,
		Text: "The sentinels watch a host name, which Docker forgets when its container ends, and then passes on to your name server. " +
			"If that needs more than 2 s for an unknown name, they log +tilt, and never fail over.",
		Remedy: "Give the servers an ipv4_address, and watch that. Or measure such a lookup, and pass its time as --opt " + cluster.LookupOption + "=50ms.",
	}
}

func lookupOption() options.Option {
	return options.Option{
		Name: cluster.LookupOption, Kind: options.Duration, Default: "0s", Server: true,
		Doc: "how long the lookup of a dead service's name takes", Fixed: "it describes your name server",
	}
}

// original implements clients.Protocol.Original.
func original(services []clients.Service) (_ clients.Original, recognized bool) {
	if !anyserver.AllRun(services, redisProgram) {
		return clients.Original{}, false
	}
	c := composed{foreign: &foreign{}}
	for _, service := range services {
		switch {
		case !service.Backend:
			c.servers += len(service.Nodes)
			c.replicates = c.replicates || anyserver.SettingOf(service, followsPrimary) != ""
		case sentinelFlags.MatchString(anyserver.ProgramOf(service)):
			c.sentinels = append(c.sentinels, service.Nodes...)
			c.byName = c.byName || anyserver.SettingOf(service, watchesName) != ""
		}
	}
	system := anyserver.WithTmpfs(c.system(), services, dataFolder)
	if c.sentinels != nil || c.replicates || c.servers == 1 { // a job forms a Cluster, so no file tells its primaries
		system.Config.Deployment.Flaws = deployed.FlawsOf(services, kind(), new(deployment).read, signs())
	}
	system.Config.Deployment.Flaws = append(system.Config.Deployment.Flaws, slowNames())
	return clients.Original{System: system, PortSetting: portSetting, Amend: amend, Lacks: lacks}, true
}

// portSetting implements clients.Original.PortSetting.
func portSetting(s clients.Service) *regexp.Regexp {
	switch {
	case !s.Backend:
		return portOfServer
	case sentinelFlags.MatchString(anyserver.ProgramOf(s)):
		return portOfSentinel
	}
	return nil
}

// composed describes the services of a Compose file.
type composed struct {
	*foreign

	servers int
	// replicates is true if the settings of some server name its primary.
	replicates bool
	// sentinels are the names of their nodes. byName is true if they watch a host name.
	sentinels []string
	byName    bool
}

func (c composed) system() clients.System {
	s := anyClient()
	s.Open = func(ctx context.Context, t clients.Target) (clients.Client, error) { return c.open(ctx, t) }
	s.Ready, s.Config.Settings, s.Versions.Running, s.State.Status = c.ready, c.settings, version, status
	s.Config.Amend = rollout{config: "CONFIG"}.amend
	s.Promises.Consistency, s.Options = promise, append(s.Options, anyserver.Options(System().Options, options.Config)...)
	// The logs of a Cluster have the most paths. Its roles differ from those of plain replicas, and the mode is not known yet.
	s.Logs.Paths = func(clients.Setup) []clients.Path { return paths(inMode(clustered)) }
	switch {
	case c.sentinels != nil:
		s.Ports = append(s.Ports, cluster.Port{Name: sentinelPort, Number: usualSentinelPort})
		s.Logs.Paths = func(clients.Setup) []clients.Path { return paths(inMode(sentinel)) }
		s.Logs.Roles = func(clients.Setup) []clients.Role { return roles(inMode(sentinel)) }
		s.Guide.Requests[""] = "A client asks the sentinels in turn for the primary, as go-redis does, and reconnects when that changes."
	case c.servers == 1:
		s.Logs.Paths = func(clients.Setup) []clients.Path { return paths(inMode(single)) }
	}
	about := usualDeployment()
	about.Full = conffile.Cue{Impossible: "only --config shows whether a server has a maxmemory before it starts"}
	about.Rewrite = conffile.Cue{}
	about.MayShard = c.sentinels == nil && c.servers > 1
	if about.EmptyDisk.Fault = "erase"; c.sentinels == nil && !c.replicates {
		about.EmptyDisk = conffile.Cue{Impossible: "the servers may be a Cluster, to which faultline adds an empty node only with --config"}
	}
	if about.ResolvesNames = c.byName; c.byName {
		s.Options = append(s.Options, lookupOption())
	}
	s.Config.Deployment = &about
	return s
}

func inMode(mode string) clients.Setup {
	return clients.Setup{Options: map[string]string{"mode": mode}}
}

// settings adds the mode to the settings of a server.
func (c composed) settings(ctx context.Context, t clients.Target) (options.Values, error) {
	found, err := serverSettings(ctx, t)
	switch {
	case found == nil, found["mode"] == clustered:
	case c.sentinels != nil:
		found["mode"] = sentinel
	case c.servers > 1:
		found["mode"] = replicated
	default:
		found["mode"] = single
	}
	return found, err
}

// primary asks the sentinels in turn. Each node's clients begin with another one, and keep to it while it answers.
func (c composed) primary(ctx context.Context, t clients.Target) (n cluster.Node, err error) {
	first := slices.IndexFunc(t.Cluster.Nodes(), func(own cluster.Node) bool { return own.Name == t.Node.Name })
	for i := range c.sentinels {
		name := c.sentinels[(max(first, 0)+i)%len(c.sentinels)]
		var about map[string]string
		if about, err = watchedBy(ctx, t, anyserver.Backend(t.Cluster, name)); err == nil {
			return nodeAt(t, about["ip"], about["port"])
		}
	}
	return n, history.Definite(fmt.Errorf("redis: no sentinel knows a primary: %w", err))
}

// watchedBy returns what a sentinel knows about the first primary that it watches, with the address that clients get.
func watchedBy(ctx context.Context, t clients.Target, n cluster.Node) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	return primaryAt(ctx, t, n)
}

// primaryAt is like watchedBy, without its short time limit.
func primaryAt(ctx context.Context, t clients.Target, n cluster.Node) (map[string]string, error) {
	s, err := dial(ctx, t, n, sentinelPort)
	if err != nil {
		return nil, err
	}
	defer s.close()
	all := driver.NewMapStringStringSliceCmd(ctx, "SENTINEL", "MASTERS")
	if err := s.rdb.Process(ctx, all); err != nil || len(all.Val()) == 0 {
		return nil, cmp.Or(err, errors.New(n.Name+" watches none"))
	}
	about := all.Val()[0]
	address, err := s.rdb.Do(ctx, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", about["name"]).StringSlice()
	if err == nil && len(address) == 2 { // during a fail-over, this is already the new one
		about["ip"], about["port"] = address[0], address[1]
	}
	return about, err
}

func (c composed) open(ctx context.Context, t clients.Target) (*Client, error) {
	if c.sentinels == nil {
		return c.foreign.open(ctx, t)
	}
	ctx, cancel := clients.Limited(ctx, t.Timeout)
	defer cancel()
	primary, err := c.primary(ctx, t)
	if err != nil {
		return nil, err
	}
	client := &Client{limit: t.Timeout, wait: t.Options.Int("wait"), style: offer().Style(t.Options), tracker: newTracker(t)}
	if err := client.connectTo(ctx, t, primary); err != nil {
		return nil, err
	}
	client.follower = follow(ctx, followEvery, primary.Name, func(ctx context.Context) (string, error) {
		now, err := c.primary(ctx, t)
		return now.Name, err
	})
	return client, nil
}

func (c composed) ready(ctx context.Context, t clients.Target) error {
	if err := c.foreign.ready(ctx, t); err != nil {
		return cmp.Or(refusedAsReplica(ctx, t), err)
	}
	if c.sentinels == nil {
		return nil
	}
	primary, err := c.primary(ctx, t)
	if err != nil {
		return err
	}
	return cmp.Or(followsUnless(ctx, t, primary), c.knowsAll(ctx, t))
}

// knowsAll returns nil if each sentinel has found the replicas and the other sentinels. Before, no fail-over can happen.
func (c composed) knowsAll(ctx context.Context, t clients.Target) error {
	for _, name := range c.sentinels {
		about, err := watchedBy(ctx, t, anyserver.Backend(t.Cluster, name))
		if err != nil {
			continue // a fault may keep it away, and its own check reports that
		}
		replicas, _ := strconv.Atoi(about["num-slaves"])
		others, _ := strconv.Atoi(about["num-other-sentinels"])
		if replicas < c.servers-1 || others < len(c.sentinels)-1 {
			return fmt.Errorf("redis: %s knows only %d replicas and %d other sentinels", name, replicas, others)
		}
	}
	return nil
}

func dataFolder(ctx context.Context, t clients.Target, _ clients.Service) string {
	config, _ := configOf(ctx, t, "dir") // without an answer, the folder is unknown
	return config["dir"]
}

// startsServer reports whether a service's command starts the server itself, so that further arguments surely reach it.
func startsServer(s clients.Service) bool {
	return len(s.Command) > 0 && (strings.HasSuffix(s.Command[0], "-server") || strings.HasPrefix(s.Command[0], "--"))
}

// verbatimValue matches the values that CONFIG GET returns as they were given. It rewrites others, such as 1mb.
var verbatimValue = regexp.MustCompile(`^(0|[1-9]\d*|[a-z][a-z-]+)$`)

func isVerbatim(l conffile.Line) bool { return verbatimValue.MatchString(l.Value) }

// amend implements clients.Original.Amend. Redis takes each line of its file also as arguments, which win.
func amend(s clients.Service, config string) (a clients.Amendment, _ error) {
	lines := linesOfOption(options.Values{options.Config: config})
	if !startsServer(s) && !slices.ContainsFunc(lines, isVerbatim) {
		return a, errors.New("its command is not redis-server itself, and the server cannot confirm these lines")
	}
	for _, l := range lines {
		a.Args = append(a.Args, strings.Fields("--"+l.Text)...)
	}
	return a, nil
}

// lacks implements clients.Original.Lacks.
func lacks(ctx context.Context, t clients.Target, s clients.Service) (string, error) {
	lines := linesOfOption(t.Options)
	for _, l := range lines {
		if last, _ := lines.Last(l.Key); !isVerbatim(l) || last.Value != l.Value {
			continue
		}
		name := strings.ToLower(strings.Fields(l.Text)[0]) // an older server may not know l.Key
		config, err := configOf(ctx, t, name)
		if _, isRefused := errors.AsType[driver.Error](err); err != nil && !isRefused {
			return "", err
		}
		if value, isReported := config[name]; isReported && value != l.Value || !isReported && !startsServer(s) {
			return name, nil
		}
	}
	return "", nil
}
