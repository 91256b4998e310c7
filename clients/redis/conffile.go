package redis

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/facts/conffile"
	"github.com/faultline-dev/faultline/options"
)

// This file reads redis.conf and sentinel.conf.

const monitor = "sentinel monitor"

// parsed returns a line with its key and its value. The key of a sentinel's setting has two words. Redis has renamed
// slaves to replicas, and Valkey masters to primaries, but both accept the old names.
func parsed(l conffile.Line) conffile.Line {
	words, length := strings.Fields(l.Text), 1
	if strings.EqualFold(words[0], "sentinel") && len(words) > 1 {
		length = 2
	}
	names := strings.NewReplacer("slaves", "replicas", "slave", "replica", "primary", "master")
	l.Key = names.Replace(strings.ToLower(strings.Join(words[:length], " ")))
	l.Value = conffile.Unquote(strings.Join(words[length:], " "))
	return l
}

func keyOf(line string) string { return parsed(conffile.Line{Text: line}).Key }

// linesOfOption returns the lines of the option config.
func linesOfOption(o options.Values) (all conffile.Lines) {
	for _, text := range tunings().Own(o) {
		all = append(all, parsed(conffile.Line{Text: text}))
	}
	return all
}

func isForSentinel(l conffile.Line) bool { return strings.HasPrefix(l.Key, "sentinel ") }

// plainKey matches the names of Redis's settings, and of those that its modules add.
var plainKey = regexp.MustCompile(`^(sentinel )?[a-z][a-z0-9_.-]*$`)

// operatorFiles are the lines of an operator's files.
type operatorFiles struct {
	all conffile.Lines
	// ofSentinels has the paths of the files for sentinels.
	ofSentinels []string
}

func readFiles(r clients.ConfigFiles) (f operatorFiles, _ error) {
	for _, file := range r.Files {
		for l := range file.Lines("#", false) {
			l = parsed(l)
			if !plainKey.MatchString(l.Key) {
				return f, fmt.Errorf("%s: expected a line of redis.conf or sentinel.conf, such as \"appendonly yes\"", l.Place())
			}
			if isForSentinel(l) {
				f.ofSentinels = append(f.ofSentinels, l.Path)
			}
			f.all = append(f.all, l)
		}
	}
	return f, nil
}

func (f operatorFiles) isOfSentinel(l conffile.Line) bool {
	return slices.Contains(f.ofSentinels, l.Path)
}

func (f operatorFiles) isOfServer(l conffile.Line) bool { return !f.isOfSentinel(l) }

// mode returns the value of the option "mode" that the files describe. A primary's file may not name its replicas.
func (f operatorFiles) mode(r clients.ConfigFiles) string {
	_, replicates := f.all.Last("replicaof")
	switch {
	case f.ofSentinels != nil:
		return sentinel
	case strings.EqualFold(f.all.Value("cluster-enabled"), "yes"):
		return clustered
	case replicates, f.all.Number(minReplicas, 0) > 0, r.LastNode() > 1, r.Nodes > 1:
		return replicated
	}
	return single
}

// rules says which lines the servers do not get.
func rules() []conffile.Rule {
	const (
		addresses = `bind.*|port|protected-mode|unixsocket.*|replicaof|(replica|cluster)-announce-.*|cluster-port|` +
			`cluster-preferred-endpoint-type|sentinel (monitor|announce-.*|resolve-hostnames)`
		process = `dir|cluster-config-file|pidfile|daemonize|supervised|logfile|loglevel|log-.*|syslog-.*|tls-.*`
		state   = `sentinel (myid|.*-epoch|known-.*)`
	)
	return []conffile.Rule{
		{Keys: addresses + "|" + process + "|" + state},
		{Keys: "include|aclfile", Why: "faultline reads no other file; name that file with --config too"},
		{Keys: `loadmodule|sentinel .*-script`, Why: "the containers lack that file"},
		{Keys: `.*[-_]cpulist|locale-collate`, Why: "it depends on your machine"},
	}
}

// isIndispensable reports whether the removal of a line would be bad advice, even if that ended an outage.
func isIndispensable(l conffile.Line) bool {
	return slices.Contains([]string{"appendonly", "appendfsync", "save", "cluster-enabled", "requirepass"}, l.Key)
}

// essential matches the keys whose removal does damage, or changes the deployment.
const essential = `appendonly|appendfsync|save|min-replicas-.*|maxmemory|cluster-enabled|cluster-node-timeout|requirepass|` +
	`masterauth|masteruser|user|sentinel (auth-.*|sentinel-.*|down-after-milliseconds|failover-timeout)`
