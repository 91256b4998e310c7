package etcd

import (
	"cmp"
	"context"
	"path"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/anyserver"
	"github.com/faultline-dev/faultline/internal/facts/conffile"
	"github.com/faultline-dev/faultline/options"
)

var etcdProgram = regexp.MustCompile(`(^|[/ ])etcd([:@ ]|$)`)

// original implements clients.Protocol.Original.
func original(services []clients.Service) (_ clients.Original, recognized bool) {
	s := anyClient()
	s.Version, s.ServerSettings, s.Status = version, serverSettings, describe
	s.Promise, s.Paths, s.Roles, s.Deployment = promise, paths, roles, new(usualDeployment())
	s.Deployment.Full = conffile.Cue{Impossible: "faultline lowers the quota only with --config"}
	s.Options = append(s.Options, anyserver.Options(System().Options, options.Config)...)
	found := clients.Original{System: s, DataFolder: dataFolder, Amend: amend, Timers: electionTimer(services)}
	return found, anyserver.AllRun(services, etcdProgram)
}

// electionTimer returns the longest election timeout that a service's flags or variables set, if any does. etcd
// extends each lease to one and a half of it, so a shorter lease would look like a lock that is stuck.
func electionTimer(services []clients.Service) []options.Option {
	longest := 0
	for _, s := range services {
		given := cmp.Or(flagsIn(s.Command, conffile.Line{}).Value("election-timeout"), s.Env["ETCD_ELECTION_TIMEOUT"])
		milliseconds, _ := strconv.Atoi(given) // the server reports a wrong value
		longest = max(longest, milliseconds)
	}
	if longest == 0 {
		return nil
	}
	value := (time.Duration(longest) * time.Millisecond).String()
	return []options.Option{{
		Name: "election", Kind: options.Duration, Default: value, Min: value, Max: value,
		Doc: "etcd's --election-timeout", Fixed: "it must fit the Compose file",
	}}
}

// dataFolder returns the folder of the log. No request of etcd reports it.
func dataFolder(_ context.Context, _ clients.Target, s clients.Service) string {
	flags := flagsIn(s.Command, conffile.Line{})
	return cmp.Or(flags.Value("wal-dir"), s.Env["ETCD_WAL_DIR"], flags.Value("data-dir"), s.Env["ETCD_DATA_DIR"])
}

// amend implements clients.Original.Amend. A shell would ignore further flags, and so does etcd beside a file.
func amend(s clients.Service, config string) []string {
	isDirect := len(s.Command) > 0 && (path.Base(s.Command[0]) == "etcd" || strings.HasPrefix(s.Command[0], "--"))
	if !isDirect || cmp.Or(flagsIn(s.Command, conffile.Line{}).Value(fileFlag), s.Env["ETCD_CONFIG_FILE"]) != "" {
		return nil
	}
	return tunings().Own(options.Values{options.Config: config})
}
