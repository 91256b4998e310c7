package compose

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/clients"
)

const withProfiles = `services:
  scratch: {image: redis, expose: [6379], volumes: [/data], logging: {driver: local}, restart: always}
  node: {image: redis, expose: [6379], volumes: [/data], profiles: [production]}
  viewer: {image: redisinsight, profiles: [tools]}
`

func TestTheProfilesOfTheEnvironmentCount(t *testing.T) {
	p := load(t, clients.Compose{}, withProfiles)
	same(t, "the kinds", p.Differences.Open().Kinds(), []string{"services"})
	wantNotes(t, p, "node: not started without its profile; set COMPOSE_PROFILES=production")

	t.Setenv("COMPOSE_PROFILES", "production")
	p = load(t, clients.Compose{}, withProfiles)
	same(t, "the nodes", p.Nodes(), []string{"node", "scratch"})
	same(t, "the kinds", len(p.Differences.Open()), 0)
}

func TestWhatARunIgnoresHasAKind(t *testing.T) {
	const other = "\n  other: {image: redis, expose: [6379], networks: [b]}\nnetworks: {a: {}, b: {}}"
	for fields, want := range map[string]string{
		"read_only: true}":                "read_only",
		"mem_limit: 1g}":                  "memory-limit",
		"command: 'run ${NOT_SET_HERE}'}": "value",
		"networks: [a]}" + other:          "networks",
	} {
		p := load(t, clients.Compose{}, "services:\n  db: {image: redis, expose: [6379], "+fields)
		same(t, fields, strings.Join(p.Differences.Open().Kinds(), ","), want)
	}
}
