package compat_test

import (
	"encoding/json"
	"flag"
	"net"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/scope"
)

var record = flag.String("record", "",
	"with -binary: the source of that release; adds the names that its manual shows to testdata/names.txt")

// TestNamesRemain checks that faultline still has each command, flag, option, value and JSON field
// in testdata/names.txt. That file has only names that the manual of a release shows.
func TestNamesRemain(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	s := surface{newUser(t), map[string]bool{}}
	s.commands("")
	s.lists()
	s.values()
	s.yamlFields()
	s.files()
	s.hunts()
	var released, lost []string
	for name := range strings.Lines(testdata(t, "names.txt")) {
		name = strings.TrimSpace(name)
		released = append(released, name)
		if !s.has[name] {
			lost = append(lost, name)
		}
	}
	if lost != nil {
		t.Fatalf("these released names have disappeared:\n%s", strings.Join(lost, "\n"))
	}
	if *record != "" {
		docs := readManual(t, *record)
		for name := range s.has {
			if docs.shows(name) {
				released = append(released, name)
			}
		}
		slices.Sort(released)
		user{T: t, dir: "testdata"}.write("names.txt", strings.Join(slices.Compact(released), "\n")+"\n")
	}
}

// A surface collects the names that a user can see.
type surface struct {
	user
	has map[string]bool
}

func (s surface) add(words ...string) {
	s.has[strings.Join(strings.Fields(strings.Join(words, " ")), " ")] = true
}

var (
	subcommand = regexp.MustCompile(`(?m)^  ([a-z]\S*) `)
	flagLine   = regexp.MustCompile(`(?m)^ {2,6}(?:(-\w), )?(--[\w-]+)( \w+)?  `)
)

// commands adds a command with its flags and subcommands. Of a flag's type, it only matters whether
// the flag takes a value.
func (s surface) commands(name string) {
	s.add("command faultline", name)
	_, help, _ := strings.Cut(s.run(0, name+" --help-all"), "\nUsage:")
	rest, flags, _ := strings.Cut(help, "\nFlags:")
	for _, m := range flagLine.FindAllStringSubmatch(flags, -1) {
		if m[3] != "" {
			m[3] = "VALUE"
		}
		s.add("flag", name, m[2], m[3])
		if m[1] != "" {
			s.add("flag", name, m[1], m[3])
		}
	}
	_, subcommands, _ := strings.Cut(rest, "Commands:")
	for _, m := range subcommand.FindAllStringSubmatch(subcommands, -1) {
		s.commands(name + " " + m[1])
	}
}

// lists adds what `faultline list` shows, with all options and their values.
func (s surface) lists() {
	type entry struct {
		Name, System  string
		Values        []string
		Args, Options json.RawMessage
	}
	for _, list := range []string{"systems", "workloads", "faults", "models", "checkers", "bugs", "anomalies", "options"} {
		for _, e := range parse[[]entry](s.user, s.json(0, "list "+list)) {
			s.add(list, e.System, e.Name)
			for kind, entries := range map[string]json.RawMessage{"argument": e.Args, "option": e.Options} {
				if list == "bugs" || entries == nil { // the options of a bug are only advice
					continue
				}
				for _, o := range parse[[]entry](s.user, string(entries)) {
					s.add(list, e.Name, kind, o.Name)
					for _, value := range o.Values {
						s.add(list, e.Name, kind, o.Name, value)
					}
				}
			}
		}
	}
	s.json(0, "list matrix")
}

// values adds the options and values that no list shows. The error for a wrong value names them.
func (s surface) values() {
	s.write("h.jsonl", s.run(0, "gen --ops 20"))
	s.write("top.yaml", `{name: s, "?": 1, runs: [{}]}`)
	s.write("run.yaml", `{name: s, runs: [{"?": 1}]}`)
	node := listen(s.user)
	for _, line := range []string{
		"check h.jsonl --model ?", "check h.jsonl --level ?", "check h.jsonl --format ?",
		"gen --model ?", "gen --anomaly ?", "run --on ?", "run --on sim --opt model=?", "run --on sim --opt plan=?",
		"run --on sim --workload register --opt ?=1", "run --on kubernetes --opt ?=1", "run --nodes NODE --opt ?=1",
		"suite --dry-run top.yaml", "suite --dry-run run.yaml",
	} {
		_, stderr, _ := s.try(strings.Replace(line, "NODE", "n1="+node, 1))
		_, values, _ := strings.Cut(stderr, " one of ")
		for _, v := range regexp.MustCompile(`[\w-]+`).FindAllString(values, -1) {
			if named := strings.Replace(line, "?", v, 1); named != line {
				s.add("value", named)
			} else {
				s.add("field", line, v)
			}
		}
	}
}

// yamlFields adds the fields of the other files that people write. The error for an unknown field names them.
func (s surface) yamlFields() {
	for command, places := range map[string][]string{
		"run --system": {
			"{?}", "nodes: {?}", "compose: {?}", "client: {?}", "client: {http: {?}}", "client: {http: {read: {?}}}",
			"maintenance: {a: {?}}", "paths: {a: {?}}", "options: {a: {?}}", "logs: {?}", "versions: {?}",
			"setup: {?}", "ready: {?}",
		},
		"run --on local --faults": {"faults: {a: {?}}"},
		"run --on sim --plan":     {"{?}", "steps: [{?}]", "steps: [{fault: kill, when: {?}}]"},
		"hunt --on local --known": {"[{?}]"},
	} {
		for _, place := range places {
			s.write("wrong.yaml", strings.Replace(place, "?", "no-such-field: 1", 1))
			_, stderr, _ := s.try(command + " wrong.yaml")
			_, fields, found := strings.Cut(stderr, " one of ")
			if !found {
				s.Errorf("%s with %s: the error lists no fields: %s", command, place, stderr)
			}
			for field := range strings.SplitSeq(fields, ",") {
				s.add("field", command, place, field)
			}
		}
	}
}

// listen returns the address of a node that accepts connections and does nothing else.
func listen(u user) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		u.Fatal(err)
	}
	u.Cleanup(func() { l.Close() })
	return l.Addr().String()
}

// files adds the fields of all JSON that the commands print and write.
func (s surface) files() {
	const short = " --on sim --seed 1 --time 3s --rate 100 --quiet"
	s.json(1, "run --bug stale-read --nemesis partition:leader,kill,clock --on sim --seed 3 --rate 60 --quiet --runs stale")
	s.json(1, "check --ladder stale/latest")
	s.json(0, "check --ladder h.jsonl")
	s.json(1, "run --bug txn-write-skew"+short)
	s.json(1, "run --bug lock-early"+short)
	s.json(1, "run --bug lost-delete --nemesis none"+short)
	s.json(1, "shrink runs/latest --quiet")
	s.json(0, "compare runs stale")
	s.write("suite.yaml", testdata(s.T, "stored-suite.yaml"))
	s.write("suite.json", s.json(0, "suite suite.yaml --quiet"))
	s.write("seeds.json", s.json(1, "run --bug lost-delete --on sim --seeds 1..2 --time 3s --rate 60 --keep-going --quiet"))
	s.json(0, "merge suite.json")
	s.json(1, "merge seeds.json")
	s.json(0, "check --level causal h.jsonl")
	for _, file := range slices.Concat(s.glob("runs/*-*/*.json*"), s.glob("stale/latest/*.json*")) {
		s.fields(path.Base(file), s.read(file))
	}
}

// hunts adds the fields of hunt.json. Most hunts need Docker, so it has faultline summarize the stored ones again.
func (s surface) hunts() {
	for _, build := range storedBuilds(withoutSearches...) {
		u := unpack(s.T, build)
		for _, folder := range u.glob("hunt-*/hunt-*") {
			merged, _, _ := u.try("merge --json " + folder)
			s.fields("hunt.json", merged)
		}
		// This file accepts none of the findings, so the summary also lists entries that were not seen.
		known := readHunt(u, "hunt-bug").Folder + "/known.yaml"
		u.write(known, u.read(known)+"- {symptom: two-holders, faults: [], anomalies: [double-hold]}\n")
		adoptHunt(u, "hunt-1")
		resumed := tryHunt(u, resumeFirstHunt+" --runs hunt-1 --known "+known, true)
		s.fields("hunt.json", u.read(resumed.Folder+"/hunt.json"))
	}
}

// json runs a command with --json, and adds the fields of its output.
func (s surface) json(code int, line string) string {
	s.Helper()
	out := s.run(code, line+" --json")
	name, rest, _ := strings.Cut(line, " ")
	switch {
	case name == "shrink":
		name = "run" // both print the results of a run
	case name == "list":
		name += "-" + rest
	case strings.Contains(rest, "--seeds"):
		name += "-seeds"
	}
	s.fields(name, out)
	return out
}

// data matches the paths of objects whose keys are data, such as the names of nodes.
var data = regexp.MustCompile(`\.(options|opts|totals|anomalies|by_f|by_node|by_fault|rungs|engines|log_bytes|` +
	`states|offsets\w*|explained|outcomes|groups)$`)

func (s surface) fields(file, text string) {
	var walk func(path string, v any)
	walk = func(path string, v any) {
		switch v := v.(type) {
		case []any:
			for _, e := range v {
				walk(path+"[]", e)
			}
		case map[string]any:
			for key, e := range v {
				if data.MatchString(path) || strings.ContainsAny(key, "0123456789 ") && !strings.HasPrefix(key, "p") {
					key = "*"
				}
				s.add("json", file, path+"."+key)
				walk(path+"."+key, e)
			}
		}
	}
	for d := json.NewDecoder(strings.NewReader(text)); d.More(); {
		var v any
		if err := d.Decode(&v); err != nil {
			s.Fatalf("%s: %v", file, err)
		}
		walk("", v)
	}
}
