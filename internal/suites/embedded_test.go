package suites

import (
	"os"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/clients/zookeeper"
)

func TestOnlyATextFileHidesABundledSuite(t *testing.T) {
	t.Chdir(t.TempDir())
	for content, want := range map[string]string{
		"\x7fELF\x02\x01\x01\x00\x00\x00\x00": "etcd",
		"{name: own, runs: [{name: a}]}":      "own",
	} {
		if err := os.WriteFile("etcd", []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if s, err := Open("etcd"); err != nil || s.Name != want {
			t.Errorf("got the suite %q, %v; want %s", s.Name, err, want)
		}
	}
}

// Only the track record tests old releases on purpose.
func TestBundledSuitesNameOnlyTheDefaultReleases(t *testing.T) {
	t.Parallel()
	systems := []clients.System{etcd.System(), redis.System(), zookeeper.System()}
	for _, name := range []string{"core", "zookeeper", "redis", "etcd", "models", "locks", "caches", "current-releases"} {
		s, err := Open(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range s.Cases {
			for _, system := range systems {
				newest := system.Versions.Known[0]
				if c.Test.System == system.Name && c.Test.Version != "" && c.Test.Version != newest {
					t.Errorf("suite %s, %s: the version is %s, but the default is %s", name, c.Name, c.Test.Version, newest)
				}
			}
		}
	}
}
