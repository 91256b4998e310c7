package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients/internal/nonroot"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// runPatroni is the shell script that starts Patroni as a child process. As PID 1, Patroni would
// start a second copy of itself. The script passes SIGTERM on.
const runPatroni = `rm -f "$PGROOT/db/postmaster.pid"
printf '%s\n' "$CONF" > /tmp/patroni.json
python3 /usr/bin/patroni /tmp/patroni.json &
trap 'kill $!; wait $!; exit $?' TERM
wait $!`

// patroniSettings returns the settings of fail-overs. Patroni replaces a crashed leader after ttl
// seconds (20 is the minimum). If the crashed leader restarts earlier, it gives up its role at once,
// since primary_start_timeout is 0.
func patroniSettings(o options.Values) map[string]any {
	return map[string]any{"ttl": 20, "loop_wait": 2, "retry_timeout": 3, "primary_start_timeout": 0, "synchronous_mode": o.Bool("synchronous")}
}

// patroniPod returns two containers: Patroni, which starts PostgreSQL, and a member of the etcd
// cluster that Patroni needs.
func patroniPod(l cluster.Launch, ref string) (cluster.Pod, error) {
	parameters := map[string]string{}
	for _, s := range settings(l.Options) {
		name, value, _ := strings.Cut(s, "=")
		parameters[name] = value
	}
	delete(parameters, "listen_addresses") // Patroni sets it
	type object = map[string]any
	user := object{"username": "postgres"}
	dcs := patroniSettings(l.Options)
	dcs["postgresql"] = object{"use_pg_rewind": true, "parameters": parameters}
	conf, err := json.Marshal(object{
		"scope": "faultline", "name": l.Node,
		"restapi": object{"listen": "0.0.0.0:8008", "connect_address": l.Node + ":8008"},
		"etcd3":   object{"hosts": "127.0.0.1:2379"},
		"bootstrap": object{
			"dcs":    dcs,
			"initdb": []any{object{"encoding": "UTF8"}, object{"locale": "C"}},
		},
		"postgresql": object{
			"listen": "*:5432", "connect_address": l.Node + ":5432", "data_dir": l.Dir + "/db",
			"pg_hba":         []string{"host all all all trust", "host replication all all trust"},
			"authentication": object{"superuser": user, "replication": user},
		},
	})
	if err != nil {
		return cluster.Pod{}, err
	}
	members := make([]string, len(l.Nodes))
	for i, n := range l.Nodes {
		members[i] = n + "=http://" + n + ":2380"
	}
	return cluster.Pod{Containers: []cluster.Container{
		{
			Name: "db", Image: ref, Entrypoint: nonroot.Entrypoint("postgres", "PGROOT"), Data: l.Dir, StopSignal: "SIGTERM",
			Env: map[string]string{
				"PGROOT": l.Dir, "CONF": string(conf), "RUN": runPatroni,
				// Compiled Python makes restarts faster. Disk faults must not damage it.
				"PYTHONPYCACHEPREFIX": "/tmp/python",
			},
		},
		{
			Name: "etcd", Image: ref, Entrypoint: []string{"etcd"}, Data: l.Dir,
			Args: []string{
				"--name=" + l.Node, "--data-dir=" + l.Dir + "/etcd",
				"--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://" + l.Node + ":2379",
				"--listen-peer-urls=http://0.0.0.0:2380", "--initial-advertise-peer-urls=http://" + l.Node + ":2380",
				"--initial-cluster=" + strings.Join(members, ","),
			},
		},
	}}, nil
}

// member is a node as Patroni describes it.
type member struct{ Name, Role string }

// maxAnswer is the maximum length in bytes that we accept for Patroni's response.
const maxAnswer = 1 << 20

// memberWith asks Patroni on node n and returns the name of the member with the given role.
func memberWith(ctx context.Context, role string, n cluster.Node) (string, error) {
	fail := func(err error) (string, error) {
		return "", fmt.Errorf("postgres: Patroni on %s: %w", n.Name, err)
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.Ports[patroniPort]+"/cluster", http.NoBody)
	if err != nil {
		return fail(err)
	}
	// A redirect could lead to any other server, so it is not followed.
	c := http.Client{
		Transport:     &http.Transport{DisableKeepAlives: true, MaxResponseHeaderBytes: 64 << 10},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	answer, err := c.Do(r)
	if err != nil {
		return fail(err)
	}
	defer func() { _ = answer.Body.Close() }()
	var all struct{ Members []member }
	if err := json.NewDecoder(io.LimitReader(answer.Body, maxAnswer)).Decode(&all); err != nil {
		return fail(err)
	}
	i := slices.IndexFunc(all.Members, func(m member) bool { return m.Role == role })
	if i < 0 {
		return fail(errors.New("no member has the role " + role))
	}
	return all.Members[i].Name, nil
}
