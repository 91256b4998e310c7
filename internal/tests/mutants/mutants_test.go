//go:build !short

// Package mutants measures the hunt of locks with correct locks that are broken at one place each.
//
// A mutant drops a check or a request, ignores an error, or swaps two requests. It must show a bug, never work, or have
// a limitation that its correct lock lacks. The scenario "behind" and the fault request:delay were written with these
// mutants in view.
package mutants

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

const original = "original"

var (
	mutations = map[string][]string{
		"check": {"always", "never"}, "checkInScript": {"always", "never"},
		"request": {"drop", "ignore"}, "inOrder": {"swap"},
	}
	namedCall = regexp.MustCompile(`(\w+)\("([a-z-]+)",`)
)

func mutantsIn(t *testing.T, files []string) (all []string) {
	t.Helper()
	for _, file := range files {
		source, err := os.ReadFile(filepath.Join("lock", file))
		if err != nil {
			t.Fatal(err)
		}
		for _, call := range namedCall.FindAllStringSubmatch(string(source), -1) {
			for _, how := range mutations[call[1]] {
				all = append(all, how+":"+call[2])
			}
		}
	}
	return all
}

type lock struct {
	store   string
	files   []string
	options map[string]string
	// harmless has the mutants that keep the lock exclusive and let it become free, by the reason for that.
	harmless map[string][]string
}

const (
	leaseFrees = "the lock is free when its lease ends"
	stopsEarly = "the holder stops by its own clock before its lease ends"
	looksAgain = "the waiter looks at the queue more often than it must"
)

var locks = []lock{
	{"redis", []string{"redis.go", "renewal.go"}, map[string]string{"mode": "single", "fsync": "always"}, map[string][]string{
		leaseFrees: {"drop:delete", "ignore:delete", "never:owner-deletes"},
		stopsEarly: {"always:owner-renews", "never:lease-gone"},
	}},
	{"etcd", []string{"etcd.go", "renewal.go"}, nil, map[string][]string{
		leaseFrees: {"drop:revoke", "ignore:revoke"},
		stopsEarly: {"ignore:confirm", "never:lease-gone"},
		looksAgain: {"drop:watch", "ignore:watch"},
	}},
	{"zookeeper", []string{"zookeeper.go"}, nil, map[string][]string{
		looksAgain:                      {"drop:watch", "ignore:watch", "swap:watch-list", "never:first", "never:ahead-exists"},
		"the holder stops at any event": {"always:disconnected"},
		"a client that does not see its znode gives up": {
			"ignore:folder", "ignore:create", "ignore:list", "ignore:list-again",
		},
	}},
}

func (l lock) isHarmless(mutant string) bool {
	for _, mutants := range l.harmless {
		if slices.Contains(mutants, mutant) {
			return true
		}
	}
	return mutant == original
}

// hunt returns how a hunt exposes a mutant, or "" if it says only what it says about any lock with a lease.
func (l lock) hunt(t *testing.T, client string) string {
	t.Helper()
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	test := faultline.Test{System: l.store, Nodes: 1, Options: l.options, Client: client}.WithSeed(0)
	s, err := lab.Hunt(t.Context(), test, faultline.Hunting{Stage: "requests", Findings: 1, Replays: -1})
	if err != nil && strings.Contains(err.Error(), "does not work on a new key") {
		return "it never works"
	}
	if err != nil || s.WriteText(t.Output()) != nil {
		t.Fatal(err)
	}
	if len(s.Findings) > 0 {
		return "the bug " + s.Findings[0].Anomaly
	}
	if len(s.Conclusion.Missing) > 0 {
		t.Fatal("the hunt is incomplete")
	}
	for _, f := range s.Limitations {
		if f.Signature.Limitation != guarantee.LeaseEnd {
			return "the limitation " + f.Signature.Limitation
		}
	}
	return ""
}

func TestLockMutants(t *testing.T) {
	t.Parallel()
	if os.Getenv("FAULTLINE_LONG") == "" {
		t.Skip("make lock-mutants runs this test")
	}
	dockertest.Need(t)
	program := filepath.Join(t.TempDir(), "lock")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", program, "./lock").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, l := range locks {
		for _, mutant := range append(mutantsIn(t, l.files), original) {
			t.Run(l.store+"-"+mutant, func(t *testing.T) {
				t.Parallel()
				found := l.hunt(t, program+" "+l.store+" "+mutant)
				t.Log("result:", cmp.Or(found, "not found"))
				if harmless := l.isHarmless(mutant); harmless == (found != "") {
					t.Errorf("it is listed as harmless: %v", harmless)
				}
			})
		}
	}
}
