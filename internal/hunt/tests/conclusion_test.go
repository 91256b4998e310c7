package tests_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

func always(shows string) func(job.Job) string { return func(job.Job) string { return shows } }

// Whatever the runs show and the user accepts, all outputs of a hunt and of its merge give one answer.
func TestAllOutputsAgree(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	known := filepath.Join(t.TempDir(), "known.yaml")
	if err := os.WriteFile(known, []byte("- {symptom: phantom, faults: []}"), 0o600); err != nil {
		t.Fatal(err)
	}
	verdicts := map[checker.Verdict]int{}
	for seed := range uint64(24) {
		rng := rand.New(rand.NewPCG(seed, 0))
		menu := []string{"", "", noVerdict, []string{"", noVerdict, "phantom", "aborted-read", "resurrected"}[seed%5]}
		o := hunt.Options{IgnoreKnownBugs: rng.IntN(2) == 0, Replays: -1, Known: []string{"", known}[rng.IntN(2)]}
		test := spec.Test{System: "etcd", Version: "3.5.17", Workload: "set", Nemesis: "kill", Seed: seed}
		s := examined(t, test, o, 4, func(job.Job) string { return menu[rng.IntN(len(menu))] })
		verdicts[s.Verdict]++

		var text, xml bytes.Buffer
		var stored hunt.Summary
		merged, errMerge := hunt.Merge(s.Folder)
		file, errRead := os.ReadFile(filepath.Join(s.Folder, "hunt.json"))
		page, errPage := os.ReadFile(filepath.Join(s.Folder, "index.html"))
		err := errors.Join(errMerge, errRead, errPage, s.WriteText(&text), s.WriteJUnit(&xml), json.Unmarshal(file, &stored))
		if err != nil {
			t.Fatal(err)
		}
		word, _, _ := strings.Cut(text.String(), " ")
		if word == "KNOWN" { // it has only accepted findings
			word = "VALID"
		}
		inJUnit := checker.Valid
		if strings.Contains(xml.String(), "<failure") {
			inJUnit = checker.Invalid
		} else if strings.Contains(xml.String(), "<error") {
			inJUnit = checker.Unknown
		}
		switch {
		case !reflect.DeepEqual(stored.Conclusion, s.Conclusion), !reflect.DeepEqual(merged.Conclusion, s.Conclusion),
			s.Conclusion.ExitCode != exit.Of(s.Verdict), inJUnit != s.Verdict, stored.Verdict != s.Verdict,
			word != strings.ToUpper(s.Verdict.String()), !bytes.Contains(page, []byte(s.Headline())),
			strings.Contains(s.Headline(), "no findings") != (len(s.Findings) == 0):
			t.Errorf("seed %d: %+v, merged %+v\n%s\n%s", seed, s.Conclusion, merged.Conclusion, &text, &xml)
		}
	}
	if len(verdicts) != 3 {
		t.Errorf("the hunts had only the verdicts %v", verdicts)
	}
}

func TestAHuntBeginsWithTheMainFaults(t *testing.T) {
	t.Parallel()
	for _, system := range []string{"etcd", "zookeeper", "redis"} {
		s := examined(t, spec.Test{System: system, Seed: 1}, hunt.Options{}, 1, func(j job.Job) string {
			for _, fault := range []string{"partition", "kill", "pause"} {
				if !hasFault(j, fault) || j.Test().Time > time.Minute {
					t.Errorf("%s: the first run lacks %s, or is long: %v", system, fault, j.Given().Args())
				}
			}
			return ""
		})
		if s.Verdict != checker.Valid {
			t.Errorf("%s: %+v", system, s.Conclusion)
		}
	}
}

func TestAFaultCountsOnlyInARunWithAVerdict(t *testing.T) {
	t.Parallel()
	s := examined(t, spec.Test{System: "etcd", Workload: "set", Seed: 1}, hunt.Options{}, 12, func(j job.Job) string {
		return map[bool]string{true: noVerdict}[hasFault(j, "pause")]
	})
	if s.Verdict != checker.Unknown || !strings.Contains(strings.Join(s.Conclusion.Missing, ""), "pause") {
		t.Errorf("%+v", s.Conclusion)
	}
}

func TestAKnownBugIsOneFindingWithItsForms(t *testing.T) {
	t.Parallel()
	test := spec.Test{System: "etcd", Version: "3.5.17", Workload: "watch", Nemesis: "kill", Seed: 1}
	forms := []string{"aborted-read revision-conflict", "digest-mismatch", "aborted-read"}
	runs := 0
	shows := func(job.Job) string { runs++; return forms[runs%len(forms)] }
	for ignore, want := range map[bool]checker.Verdict{false: checker.Invalid, true: checker.Valid} {
		s := examined(t, test, hunt.Options{IgnoreKnownBugs: ignore, Replays: -1}, 6, shows)
		if len(s.Findings) != 1 || s.Verdict != want {
			t.Fatalf("%v: %q", s.Verdict, signatures(s))
		}
		if f := s.Findings[0]; f.Signature.Bug != "etcd-io/etcd#18667" || f.Fixed == "" || len(f.Forms) != 3 || f.Runs != 6 {
			t.Errorf("%+v", f)
		}
	}
	s := examined(t, test, hunt.Options{IgnoreKnownBugs: true, Replays: -1}, 2, always("aborted-read phantom-read"))
	if s.Verdict != checker.Invalid || s.Findings[0].Anomaly != "phantom-read" {
		t.Errorf("a known bug hides a new one in its run: %q", signatures(s))
	}
}

func TestAnEntryAcceptsOnlyItsCause(t *testing.T) {
	t.Parallel()
	without, with := spec.Test{System: "etcd", Workload: "set", Nemesis: "none", Seed: 1}, spec.Test{System: "etcd", Workload: "set", Nemesis: "kill", Seed: 1}
	first := examined(t, without, hunt.Options{Replays: -1}, 2, always("lost phantom"))
	o := hunt.Options{Known: filepath.Join(first.Folder, "known.yaml"), Replays: -1}
	for name, c := range map[string]struct {
		test  spec.Test
		shows string
		want  checker.Verdict
	}{
		"the same":                   {without, "lost phantom", checker.Valid},
		"without its companion":      {without, "lost", checker.Valid},
		"with another companion":     {without, "lost stale-read", checker.Invalid},
		"another loss":               {without, "lost-write", checker.Invalid},
		"the same loss after a kill": {with, "lost", checker.Invalid},
	} {
		if s := examined(t, c.test, o, 2, always(c.shows)); s.Verdict != c.want {
			t.Errorf("%s: %v with %q", name, s.Verdict, signatures(s))
		}
	}
}

func TestAnAcceptedLimitationAcceptsNoBug(t *testing.T) {
	t.Parallel()
	options := map[string]string{"mode": "single", "fsync": "everysec"}
	test := spec.Test{System: "redis", Client: "true", Workload: "set", Nemesis: "kill", Options: options, Seed: 1}
	first := examined(t, test, hunt.Options{}, 2, always("lost"))
	if first.Verdict != checker.Invalid || len(first.Limitations) != 1 || len(first.Findings) != 0 {
		t.Fatalf("%+v", first.Conclusion)
	}
	o := hunt.Options{Known: filepath.Join(first.Folder, "known.yaml"), Replays: -1}
	if s := examined(t, test, o, 2, always("lost")); s.Verdict != checker.Valid {
		t.Errorf("%+v", s.Conclusion)
	}
	test.Nemesis = "pause" // which explains no loss
	if s := examined(t, test, o, 2, always("lost")); s.Verdict != checker.Invalid || len(s.Findings) != 1 {
		t.Errorf("%+v", s.Conclusion)
	}
}

func TestAHuntThatWasKilledIsUnknown(t *testing.T) {
	t.Parallel()
	s := examined(t, spec.Test{System: "etcd", Seed: 1}, hunt.Options{}, 2, always(""))
	name := filepath.Join(s.Folder, "hunt.jsonl")
	text, err := os.ReadFile(name)
	if err != nil || s.Verdict != checker.Valid {
		t.Fatal(err, s.Conclusion)
	}
	for journal, want := range map[string]string{
		string(text[:len(text)-5]):                                    "interrupted",
		strings.Replace(string(text), `"format":9`, `"format":99`, 1): "a newer faultline wrote it",
	} {
		if err := os.WriteFile(name, []byte(journal), 0o600); err != nil {
			t.Fatal(err)
		}
		merged, err := hunt.Merge(s.Folder)
		if got := fmt.Sprint(merged.Conclusion.Missing, err); merged.Verdict != checker.Unknown || !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}

func TestAnotherAnomalyInAReplayIsShown(t *testing.T) {
	t.Parallel()
	next := "lost"
	test := spec.Test{System: "etcd", Workload: "set", Nemesis: "kill", Seed: 1}
	s := examined(t, test, hunt.Options{}, 1, func(job.Job) (shown string) {
		shown, next = next, "lost phantom"
		return shown
	})
	var text strings.Builder
	if err := s.WriteText(&text); err != nil || !strings.Contains(text.String(), "not confirmed: phantom") {
		t.Errorf("%v\n%s", err, &text)
	}
}
