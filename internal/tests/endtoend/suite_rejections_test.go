package endtoend_test

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/all"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

// These tests keep the suites honest with real servers that need no patch.

func nightlySuite(t *testing.T, name string) suites.Suite {
	t.Helper()
	if os.Getenv("FAULTLINE_LONG") == "" {
		t.Skip("`make suite-rejections` runs this test")
	}
	dockertest.Need(t)
	s, err := suites.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func execute(t *testing.T, s suites.Suite) suites.Summary {
	t.Helper()
	lab := all.Lab()
	lab.Folder = t.TempDir()
	seed := uint64(time.Now().Unix())
	return suites.Sum(s, suites.Execute(t.Context(), s, suites.Options{Run: lab.Run, Seed: seed, Parallel: s.Parallel(), Now: time.Now}))
}

func TestTheSuitesRejectUnsafeSettings(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ suite, option, value, inCase, promise string }{
		{"etcd", "config", "--unsafe-no-fsync", "a power cut", "An acknowledged write stays"},
		{"zookeeper", "config", "forceSync=no", "a power cut", "An acknowledged write stays"},
		{"redis", "fsync", "no", "at the primary", "A crash loses only"},
		{"redis", "config", "appendonly no", "at the primary", "A crash loses only"},
		{"redis", "config", "maxmemory 1mb;maxmemory-policy allkeys-lru", "keys expire", "It breaks the promise"},
	} {
		t.Run(c.suite+" "+c.value, func(t *testing.T) {
			t.Parallel()
			s := nightlySuite(t, c.suite)
			s.Cases = slices.DeleteFunc(s.Cases, func(own suites.Case) bool { return !strings.Contains(own.Name, c.inCase) })
			unsafe, err := suites.WithOptions(all.Lab(), []suites.Suite{s}, map[string]string{c.option: c.value})
			if err != nil {
				t.Fatal(err)
			}
			m := execute(t, unsafe[0])
			why := m.Cases[0].Runs[0].Why(m.Cases[0].Expect)
			if m.Conclusion().ExitCode != 1 || !strings.Contains(why, c.promise) {
				t.Errorf("%s %s", m.Sentence(), why)
			}
			t.Log(why)
		})
	}
}

// A release with a bug of the track record.
type buggyRelease struct{ system, version string }

// bugsOfTheTrackRecord returns the references of the bugs, by the release with which their scenarios show them.
func bugsOfTheTrackRecord(t *testing.T) map[buggyRelease][]string {
	t.Helper()
	bugs := map[buggyRelease][]string{}
	for _, c := range nightlySuite(t, "track-record").Cases {
		if reference, _, found := strings.Cut(c.Name, ": "); found && c.Expect.Verdict == checker.Invalid {
			release := buggyRelease{c.Test.System, c.Test.Version}
			bugs[release] = append(bugs[release], reference)
		}
	}
	return bugs
}

// knownBugsOfFailures returns the references of the known bugs that the failed cases have shown.
func knownBugsOfFailures(m suites.Summary) (references []string) {
	for _, c := range m.Cases {
		for _, run := range c.Runs {
			for _, class := range run.Results.Classes {
				if c.State == suites.Unexpected && !slices.Contains(references, class.Reference) {
					references = append(references, class.Reference)
				}
			}
		}
	}
	return references
}

// TestTheSuitesRejectReleasesOfTheTrackRecord runs a whole suite with each release. These cases aim at its bugs:
//
//	etcd#13766                          a member is killed again and again while it compacts
//	etcd#14370                          a single member loses no acknowledged write
//	etcd#14685                          a member is killed in a defragmentation
//	etcd#15220, etcd#17529, etcd#18089  watchers get every event
//	etcd#17780                          a member is killed while clients are silent
//	redis#11004, redis#13793            a power cut loses no confirmed write
//	ZOOKEEPER-2332                      a single server is killed while it begins a log
//	ZOOKEEPER-4643, ZOOKEEPER-4925      the rounds of that bug
func TestTheSuitesRejectReleasesOfTheTrackRecord(t *testing.T) {
	t.Parallel()
	// The suites aim at these bugs, so they must find them every time. docs/scores/suites.md explains the others.
	aimedAt := []string{
		"etcd#14370", "etcd#14685", "etcd#15220", "etcd#17529", "etcd#18089",
		"redis#11004", "redis#13793", "ZOOKEEPER-2332", "ZOOKEEPER-4925",
	}
	for release, bugs := range bugsOfTheTrackRecord(t) {
		t.Run(release.system+" "+release.version, func(t *testing.T) {
			t.Parallel()
			s, err := nightlySuite(t, release.system).With(suites.Release{Version: release.version})
			if err != nil {
				t.Fatal(err)
			}
			m := execute(t, s)
			shown := knownBugsOfFailures(m)
			for _, bug := range bugs {
				found := slices.ContainsFunc(shown, func(reference string) bool { return strings.HasSuffix(reference, bug) })
				t.Logf("%s: found: %v; exit code %d, with %q; %s", bug, found, m.Conclusion().ExitCode, shown, m.Sentence())
				if !found && slices.Contains(aimedAt, bug) {
					t.Errorf("the suite has missed %s", bug)
				}
			}
		})
	}
}
