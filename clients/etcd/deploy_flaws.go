package etcd

import (
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
)

// This file has what can be wrong in an operator's files. See etcd.io/docs/v3.6/op-guide/clustering and .../tuning.

const forceNew = "force-new-cluster"

// backup goes through the network, since etcd's images have neither a shell nor tar.
const backup = "First take a snapshot of the running cluster: run “etcdctl --endpoints URL snapshot save FILE” for each member, " +
	"on a machine that is no member. “etcdutl snapshot restore FILE” makes a data folder from a snapshot."

// signs returns the flaws that the logs show.
func signs() []conffile.Flaw {
	starts := []conffile.Damage{conffile.NoStart}
	return []conffile.Flaw{
		{
			Name: "cluster-id-mismatch", Harms: starts, Sign: `cluster ID mismatch`,
			Text: "The members reject each other with “cluster ID mismatch”: they were founded with different lists of members, or different tokens.",
		},
		{
			Name: "other-release", Harms: starts, IsOfRelease: true, Sign: `flag provided but not defined: (-[\w-]+)`,
			Text:   "This release of etcd does not have the flag -$1.",
			Remedy: "The files must do without it before you upgrade. --version tests your own release." + conffile.NoSteps(flagsPage),
		},
	}
}

func (d *deployment) noteFlaws(about *conffile.Deployment) {
	about.Flaws = slices.Concat(about.Flaws, d.flawsOfMembers(), d.flawsOfAddresses(), d.flawsOfSettings(),
		deployed.TooFewVoters(len(d.members), "members", deployed.Gather(d.programs, initialCluster), membersPage))
	p := d.programs[0]
	isKubernetes := p.Pod != nil && p.Pod.Namespace == "kube-system" // its API server compacts every five minutes
	if retention := p.Settings.Value("auto-compaction-retention"); !isKubernetes && (retention == "" || retention == "0") {
		about.Remarks = map[string]string{conffile.Full: "Nothing in your files compacts the history, so each write brings the quota " +
			"closer. Unless an application compacts it, the members need auto-compaction-retention, which erases old revisions (see " + flagsPage + ")."}
	}
}

func (d *deployment) flawsOfMembers() (all []conffile.Flaw) {
	if len(d.programs) == 1 {
		return nil
	}
	starts := []conffile.Damage{conffile.NoStart}
	joins := slices.ContainsFunc(d.programs, hasJoined)
	if i := slices.IndexFunc(d.programs, isFounder); i >= 0 {
		p := d.programs[i]
		flaw := conffile.Flaw{
			Name: "founds-own-cluster", Harms: conffile.Damages(), Fix: "--" + initialCluster + "=" + listOf(d.members),
			Text: fmt.Sprintf("%s lists no other member (%s), so without data it founds a cluster of its own, and answers clients from that.",
				p.Node(), lineOr(p, initialCluster, "it has no "+initialCluster)),
		}
		if joins {
			flaw.Situations = []string{conffile.NodeLosesDisk, conffile.LeaderLosesDisk}
			flaw.Fix += ";--" + initialState + "=existing"
		}
		all = append(all, flaw)
	}
	lists, tokens := deployed.Gather(d.programs, initialCluster), deployed.Gather(d.programs, initialToken)
	isOtherSet := func(l conffile.Line) bool {
		entries := entriesIn(l.Value)
		return len(entries) != len(d.members) || slices.ContainsFunc(entries, func(e entry) bool { return !slices.Contains(d.members, e) })
	}
	if !joins && slices.ContainsFunc(lists, isOtherSet) {
		all = append(all, conffile.Flaw{
			Name: "different-members", Harms: conffile.Damages(), Fix: "--" + initialCluster + "=" + listOf(d.members),
			Text: fmt.Sprintf("The members that start are %s. Each must list exactly these, with these addresses, but the files have %s.",
				listOf(d.members), lists.Where(isOtherSet).Places()),
		})
	}
	if !joins && (deployed.Differ(tokens) || len(tokens) > 0 && len(tokens) < len(d.programs)) {
		all = append(all, conffile.Flaw{
			Name: "different-tokens", Harms: starts, Omit: tokens,
			Text: fmt.Sprintf("The members have different tokens (%s), so they are different clusters.", tokens.Places()),
		})
	}
	return all
}

func (d *deployment) flawsOfAddresses() (all []conffile.Flaw) {
	if len(d.programs) == 1 || d.areOne() {
		return nil
	}
	for i, p := range d.programs {
		for _, key := range []string{listenPeers, advertisePeers} {
			hosts, _ := hostsIn(p.Settings.Value(key), peerNumber)
			isReachable := func(host string) bool {
				return deployed.IsMachine(host) || key == listenPeers && deployed.IsWildcard(host)
			}
			if !slices.ContainsFunc(hosts, isReachable) {
				return []conffile.Flaw{{
					Name: "peer-address", Harms: conffile.Damages(),
					Text: fmt.Sprintf("The other members cannot reach %s at its address for peers (%s).", p.Node(),
						lineOr(p, key, "without "+key+", that is localhost")),
					Remedy: "Each member needs the address of its own machine there." + conffile.NoSteps(membersPage),
				}}
			}
		}
		advertised, port := hostsIn(d.members[i].url, peerNumber)
		if _, own := hostsIn(p.Settings.Value(listenPeers), peerNumber); own != port {
			all = append(all, conffile.Flaw{
				Name: "peer-port", Harms: conffile.Damages(),
				Text: fmt.Sprintf("The other members look for %s at port %d, but it listens at %d (%s).", p.Node(), port, own, lineOr(p, listenPeers, "by default")),
			})
		}
		all = append(all, d.machines.Unreachable(d.machines[i], advertised, p.Settings.Named(initialCluster))...)
	}
	return all
}

func (d *deployment) flawsOfSettings() (all []conffile.Flaw) {
	forced := deployed.Gather(d.programs, forceNew).Where(func(l conffile.Line) bool { return l.Value == "true" })
	if forced = forced.Where(func(conffile.Line) bool { return len(d.programs) > 1 }); len(forced) > 0 {
		all = append(all, conffile.Flaw{
			Name: forceNew, Harms: conffile.Damages(), Omit: forced,
			Text: fmt.Sprintf("With %s, a member removes all others from its cluster at each start. The flag is meant for one restore.", forced.Places()),
		})
	}
	variables := d.programs[0].In(conffile.Environment)
	twice := d.programs[0].In(conffile.Arguments).Where(func(l conffile.Line) bool { return len(variables.Named(l.Key)) > 0 })
	if len(twice) > 0 {
		all = append(all, conffile.Flaw{
			Name: "flag-and-variable", Harms: []conffile.Damage{conffile.NoStart}, Omit: twice,
			Text: fmt.Sprintf("Since 3.4, etcd refuses a flag beside its variable, even with the same value. The files set variables for %s.",
				twice.Places()),
		})
	}
	slow := deployed.Gather(d.programs, "election-timeout").Where(func(l conffile.Line) bool {
		return conffile.Lines{l}.Number(l.Key, 0) > usualElection
	})
	if len(slow) > 0 {
		fix := "--election-timeout=1000"
		if d.programs[0].Settings.Number("heartbeat-interval", 0) > usualElection/5 { // etcd needs five heartbeats in a timeout
			fix += ";--heartbeat-interval=100"
		}
		all = append(all, conffile.Flaw{
			Name: "slow-election", Harms: []conffile.Damage{conffile.LongOutage}, Fix: fix,
			Text: fmt.Sprintf("With %s, the members wait up to twice that long before they elect a leader.", slow.Places()),
		})
	}
	return all
}
