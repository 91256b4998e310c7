package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
	"github.com/faultline-dev/faultline/internal/base/wait"
)

// This file says how to change the settings of running servers, and does so in an experiment. See Redis's pages on
// persistence, and on reconfiguring Sentinel at runtime.

// backup needs no SYNC, unlike redis-cli --rdb, so it also works for a replica that cannot reach its primary.
const backup = "First back up each running server: send BGSAVE, wait until INFO persistence shows rdb_bgsave_in_progress:0 and " +
	"rdb_last_bgsave_status:ok, and copy its data folder to another machine." + conffile.FromContainer +
	" To restore the copy, start a single server on it, with your dbfilename and “appendonly no”."

// A rollout changes the settings of a deployment.
type rollout struct {
	// config is the name under which the servers know the command CONFIG. It is "" if they lack it.
	config string
}

// commandFor returns the command that gives a running server or sentinel a line.
func commandFor(l conffile.Line) []string {
	words, name := wordsOf(l.Value), strings.TrimPrefix(l.Key, "sentinel ")
	switch {
	case !isForSentinel(l):
		return []string{"CONFIG", "SET", l.Key, strings.Join(words, " ")}
	case l.Key == monitor:
		return []string{"SENTINEL", "SET", words[0], "quorum", words[len(words)-1]}
	case len(words) == 1:
		return []string{"SENTINEL", "CONFIG", "SET", name, words[0]}
	}
	return slices.Concat([]string{"SENTINEL", "SET", words[0], name}, words[1:])
}

func linesIn(e conffile.Edit) (all conffile.Lines) {
	for _, text := range e.Lines {
		all = append(all, parsed(conffile.Line{Text: text}))
	}
	return all
}

func startsLog(e conffile.Edit) bool { return isOn(linesIn(e), appendOnly) }

// steps implements conffile.Deployment.Steps.
func (r rollout) steps(e conffile.Edit) string {
	const (
		danger  = "Do not only edit the file and restart: Redis would start without its data. "
		rewrite = "wait until INFO persistence shows aof_rewrite_in_progress:0 and aof_last_bgrewrite_status:ok"
		inTurn  = "Change one node at a time, the primary last: send SAVE, edit its files, restart it, and wait until it has caught up."
	)
	switch {
	case r.config == "" && startsLog(e):
		return danger + "Stop the writes, send BGREWRITEAOF to each server, and " + rewrite + ". " + inTurn
	case r.config == "", e.Lines == nil:
		return "Stop the writes. " + inTurn
	}
	var commands []string
	for _, l := range linesIn(e) {
		words := commandFor(l)
		if last := len(words) - 1; strings.Contains(words[last], " ") {
			words[last] = "'" + words[last] + "'"
		}
		commands = append(commands, "“"+strings.Join(words, " ")+"”")
	}
	who := "server"
	if isForSentinel(linesIn(e)[0]) {
		who = sentinel
	}
	text := fmt.Sprintf("Send %s to each running %s", strings.Join(commands, " and "), who)
	if startsLog(e) {
		return danger + text + ", and " + rewrite + ". Only then change the files."
	}
	return text + ", so that none needs a restart."
}

// prices returns conffile.Deployment.Prices.
func prices() map[string]string {
	return map[string]string{
		"appendfsync":      "Each write then waits for the disk, which adds about a millisecond on an SSD, and far more on a network disk.",
		minReplicas:        "A primary then refuses writes while too few replicas follow it, also right after a fail-over.",
		"maxmemory-policy": "A full server then refuses writes.",
		noSyncInRewrite:    "Writes can then stall while the server rewrites its log.",
		downAfter:          "A pause of the primary that lasts this long then causes a fail-over.",
		timeoutOfNodes:     "A pause of a primary that lasts this long then causes a fail-over.",
	}
}

// amend implements clients.System.Config.Amend.
func (r rollout) amend(ctx context.Context, t clients.Target, e conffile.Edit) error {
	for _, l := range linesIn(e) {
		port, command := redisPort, commandFor(l)
		switch {
		case isForSentinel(l):
			port = sentinelPort
		case r.config == "":
			continue
		default:
			command[0] = r.config
		}
		if _, err := sendTo(ctx, t, port, command...); err != nil {
			return err
		}
	}
	if t.Node.Backend {
		return nil
	}
	if r.config == "" && startsLog(e) {
		if _, err := sendTo(ctx, t, redisPort, "BGREWRITEAOF"); err != nil {
			return err
		}
	}
	return awaitSaved(ctx, t, !startsLog(e))
}

// awaitSaved waits for the end of a rewrite. With `saves`, it then writes a snapshot, so that a restart keeps the data of a
// server without a log.
func awaitSaved(ctx context.Context, t clients.Target, saves bool) error {
	for {
		info, err := sendTo(ctx, t, redisPort, "INFO", "persistence")
		switch {
		case err != nil:
			return err
		case infoField(info, "aof_last_bgrewrite_status") != "ok":
			return errors.New("redis: the rewrite has failed")
		case infoField(info, "aof_rewrite_in_progress")+infoField(info, "aof_rewrite_scheduled") != "00":
			_ = wait.Sleep(ctx, pause) // the next request fails if ctx has ended
		case saves:
			_, err = sendTo(ctx, t, redisPort, "SAVE")
			return err
		default:
			return nil
		}
	}
}

// sendTo sends a command to a port of a node, unless the node lacks that.
func sendTo(ctx context.Context, t clients.Target, port string, words ...string) (string, error) {
	if t.Node.Ports[port] == "" || t.Node.Backend && port == redisPort {
		return "", nil
	}
	c, err := dial(ctx, t, t.Node, port)
	if err != nil {
		return "", err
	}
	defer c.close()
	var command []any
	for _, w := range words {
		command = append(command, w)
	}
	return c.rdb.Do(ctx, command...).Text()
}

// rolloutOf returns the rollout for servers that may have renamed CONFIG.
func rolloutOf(p *deployed.Program) rollout {
	r := rollout{config: "CONFIG"}
	for _, l := range p.Settings.Named("rename-command") {
		if strings.EqualFold(word(l, 0), r.config) {
			return rollout{config: word(l, 1)}
		}
	}
	return r
}
