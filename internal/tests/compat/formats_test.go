package compat_test

import (
	"path"
	"regexp"
	"strings"
	"testing"
)

// thirdRelease wrote the files that these tests turn into newer ones.
const thirdRelease = "f712f8e6"

// requireRefusal replaces the first `old` in a file, and checks that a command then refuses the file as too new.
func requireRefusal(u user, command, file, old, replacement string) {
	u.Helper()
	content := u.read(file)
	if !strings.Contains(content, old) {
		u.Fatalf("%s lacks %s", file, old)
	}
	u.write(file, strings.Replace(content, old, replacement, 1))
	defer u.write(file, content)
	message := regexp.MustCompile(path.Base(file) + ".* 99.*newer faultline.*upgrade")
	_, stderr, code := u.try(command)
	if code != 254 || !message.MatchString(stderr) {
		u.Errorf("%s with %s in %s: exit code %d, %s", command, replacement, file, code, stderr)
	}
}

// Each newer file also has an unknown field, since the error must name the format and not that field.
const (
	newerJSON = `"novelty": true, "format": 99`
	newerYAML = "novelty: true\nformat: 99\n"
)

func TestNewerRunsAreRefused(t *testing.T) {
	t.Parallel()
	u := unpack(t, thirdRelease)
	run := path.Dir(u.glob("runs/raft-register-*/trace.json")[0])
	for _, c := range []struct{ commands, file, old, replacement string }{
		{"check replay report shrink", "test.json", `"format": 2`, newerJSON},
		{"check", "test.json", `"version": 4`, `"version": 99`}, // of the coverage rules
		{"report compare", "results.json", `"format": 1`, newerJSON},
		{"replay report shrink", "plan.json", `"format": 1`, newerJSON},
		{"report", "trace.json", `"format":1`, newerJSON},
	} {
		for command := range strings.FieldsSeq(c.commands) {
			requireRefusal(u, command+" "+run, path.Join(run, c.file), c.old, c.replacement)
		}
	}
}

func TestNewerResultsOfSuitesAndShardsAreRefused(t *testing.T) {
	t.Parallel()
	u := unpack(t, thirdRelease)
	folder := u.glob("suite/suite-*")[0]
	requireRefusal(u, "suite suite.yaml --resume --runs suite", folder+"/suite.jsonl", `"format":2`, newerJSON)
	for _, file := range []string{folder + "/suite.json", "suite.json", "shard-1.json"} {
		requireRefusal(u, "merge "+file, file, `"shard":`, newerJSON+`, "shard":`)
	}
}

func TestNewerFilesOfUsersAreRefused(t *testing.T) {
	t.Parallel()
	u := unpack(t, thirdRelease)
	u.write("faults.yaml", `faults: {cut: {start: ["true"], revert: ["true"], probe: ["true"]}}`)
	requireRefusal(u, "run --on sim --plan schedule.json", "schedule.json", `"format": 1`, newerJSON)
	requireRefusal(u, "run --system ./store.yaml", "store.yaml", "name:", newerYAML+"name:")
	requireRefusal(u, "suite suite.yaml", "suite.yaml", "name:", newerYAML+"name:")
	requireRefusal(u, "run --on local --faults faults.yaml", "faults.yaml", "faults:", newerYAML+"faults:")
}

func TestFilesOfUsersMayNameTheirFormat(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.write("faults.yaml", `{format: 1, faults: {cut: {start: ["true"], revert: ["true"], probe: ["true"]}}}`)
	u.write("store.yaml", `{format: 1, name: store, nodes: {command: [sleep, "60"], ports: {api: 8080}},
  client: {http: {read: {request: GET /}, write: {request: PUT /}}}}`)
	u.write("suite.yaml", `{format: 1, name: s, runs: [{system: store.yaml, faults: faults.yaml, nemesis: cut}]}`)
	u.run(0, "suite --dry-run suite.yaml")
}

func TestResultsOfShardsNameTheirFormat(t *testing.T) {
	t.Parallel()
	type numbered struct{ Format int }
	u := newUser(t)
	u.write("suite.yaml", testdata(t, "stored-suite.yaml"))
	sweep := u.run(1, "run --bug lost-delete --on sim --seeds 1..2 --time 3s --rate 60 --keep-going --quiet --json")
	u.write("seeds.json", sweep)
	suites := u.run(0, "suite suite.yaml --quiet --json")
	for name, result := range map[string]numbered{
		"run --seeds": parse[numbered](u, sweep),
		"suite":       parse[[]numbered](u, suites)[0],
		"suite.json":  parse[numbered](u, u.read(u.glob("runs/suite-*/suite.json")[0])),
		"merge":       parse[numbered](u, u.run(1, "merge --json seeds.json")),
	} {
		if result.Format < 1 {
			t.Errorf("%s has no format", name)
		}
	}
}
