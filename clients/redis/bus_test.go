package redis

import (
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/options"
)

// What servers with and without busProtection answer to the question of openBus.
const (
	withBusSetting    = "argument must be 'yes' or 'no'"
	withoutBusSetting = "argument couldn't be parsed into an integer"
)

// startedWith runs a command with a redis-server that gives this answer, and returns the arguments with which that server starts.
func startedWith(t *testing.T, answer string, command ...string) string {
	t.Helper()
	dir := t.TempDir()
	server := "#!/bin/sh\ncase $* in *'--port none') echo \"" + answer + "\" >&2; exit 1 ;; esac\necho \"$@\"\n"
	if err := os.WriteFile(filepath.Join(dir, "redis-server"), []byte(server), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	out, err := osexec.CommandContext(t.Context(), command[0], command[1:]...).Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}

func TestOnlyAServerThatHasTheBusSettingGetsIt(t *testing.T) {
	for answer, want := range map[string]string{withBusSetting: "--" + busProtection + " no", withoutBusSetting: ""} {
		if got := startedWith(t, answer, "sh", "-c", openBus+"exec redis-server $FLAGS"); got != want {
			t.Errorf("after the answer %q, the server gets %q", answer, got)
		}
	}
}

func TestOnlyAClusterWithoutItsOwnLineOpensTheBus(t *testing.T) {
	for _, c := range []struct {
		mode, config string
		want         bool
	}{{clustered, "", true}, {clustered, busProtection + " yes", false}, {sentinel, "", false}} {
		o, err := options.Resolve(System().Options, map[string]string{"mode": c.mode, "config": c.config})
		if err != nil {
			t.Fatal(err)
		}
		p, err := pod(cluster.Launch{Node: "n1", Nodes: []string{"n1"}, Options: o})
		if err != nil || strings.Contains(p.Containers[0].Entrypoint[2], busProtection) != c.want {
			t.Errorf("%+v: got %v, %v", c, p.Containers, err)
		}
	}
}

func TestADeploymentOpensTheBusOnlyInPlaceOfTLS(t *testing.T) {
	const flag = "--" + busProtection + " no"
	for _, c := range []struct {
		lines, answer  string
		isNoted, opens bool
	}{
		{"", withBusSetting, false, false}, // Redis 8.12 refuses this file, and must do so in the test
		{"tls-cluster yes\n", withBusSetting, true, true},
		{"tls-cluster yes\n", withoutBusSetting, true, false},
	} {
		file := conffile.File{Path: "redis.conf", Name: "redis.conf", Text: "cluster-enabled yes\n" + c.lines}
		s, err := deploy(conffile.Request{Files: []conffile.File{file}, Secrets: &secrets.Set{}})
		if err != nil {
			t.Fatal(err)
		}
		addsLine := func(d conffile.Difference) bool { return d.Kind == conffile.TLS && d.To.Key == busProtection }
		if all := s.Config.Deployment.Differences; slices.ContainsFunc(all, addsLine) != c.isNoted {
			t.Errorf("%+v: the differences are %+v", c, all)
		}
		p, err := s.Pod(cluster.Launch{Node: "n1"})
		if err != nil {
			t.Fatal(err)
		}
		server := p.Containers[0]
		got := startedWith(t, c.answer, slices.Concat(server.Entrypoint, server.Args)...)
		if strings.Contains(got, flag) != c.opens || !strings.HasPrefix(got, server.Args[0]) ||
			strings.Contains(fmt.Sprint(server.Configs), busProtection) {
			t.Errorf("%+v: the server gets %q and %q", c, got, server.Configs)
		}
	}
}
