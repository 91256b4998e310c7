package redis

import (
	"regexp"
	"testing"

	"github.com/faultline-dev/faultline/clients"
)

func TestRolesInLogs(t *testing.T) {
	t.Parallel()
	const stamp = " 28 Dec 2026 23:12:28.967 "
	for _, c := range []struct{ mode, line, want string }{
		{sentinel, "1:M" + stamp + "* Ready to accept connections", "primary"},
		{sentinel, "1:M" + stamp + "* MASTER MODE enabled (user request from 'id=7')", "primary"},
		{sentinel, "1:S" + stamp + "* Connecting to MASTER n1:6379", "replica"},
		{sentinel, "1:M" + stamp + "# Connection with master lost.", ""}, // a replica changes its primary
		{sentinel, "1:X" + stamp + "# +sdown master faultline n1 6379", ""},
		{clustered, "1:M" + stamp + "* Ready to accept connections", ""}, // replicas start like this too
		{clustered, "1:M" + stamp + "# Cluster state changed: ok", "primary"},
	} {
		got := ""
		for _, role := range roles(clients.Setup{Options: map[string]string{"mode": c.mode}}) {
			if regexp.MustCompile(role.Log).MatchString(c.line) {
				got += role.Name
			}
		}
		if got != c.want {
			t.Errorf("mode %s, %q: got %q, want %q", c.mode, c.line, got, c.want)
		}
	}
}

func TestFailoversInLogs(t *testing.T) {
	t.Parallel()
	failover := regexp.MustCompile(paths(clients.Setup{Options: map[string]string{"mode": sentinel}})[0].Log)
	for line, want := range map[string]bool{
		"* MASTER MODE enabled (user request from 'id=7')":  true,
		"* PRIMARY MODE enabled (user request from 'id=7')": true, // Valkey
		"* Failover election won: I'm the new primary.":     true,
		"* Connecting to PRIMARY n1:6379":                   false,
	} {
		if failover.MatchString(line) != want {
			t.Errorf("%s: want %v", line, want)
		}
	}
}
