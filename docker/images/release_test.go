package images

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/postgres"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/clients/valkey"
	"github.com/faultline-dev/faultline/clients/zookeeper"
)

func releases() (b Builder) {
	for _, s := range []clients.System{redis.System(), valkey.System(), postgres.System(), zookeeper.System()} {
		b.Images = append(b.Images, s.Startup.Images...)
	}
	return b
}

func TestSourceOfAVersion(t *testing.T) {
	for ref, want := range map[string]string{
		"redis": "redis:8.8.0", "redis:7.0.15": "Debian", "postgres:15": "Debian", "zookeeper:3.8.0": "Debian", "zookeeper:3.5.10": "Maven", "zookeeper:3.7.2": "Maven",
		"redis:8.8.0": "redis:8.8.0", "redis:v7.0.4": "redis:7.0.4", "redis:6": "redis:6", "valkey": "valkey/valkey:9.1.0", "postgres:18.6": "postgres:18.6",
		"redis:6.0.9": "6.2 or newer", "redis:latest": "numbers with dots", "postgres:9.6": "10 or newer", "zookeeper:3.4.14": "3.5.5",
	} {
		r, _, err := releases().find(prefix + ref)
		got := "Debian"
		switch {
		case errors.Is(err, ErrVersion) && strings.Contains(err.Error(), want):
			continue
		case r.release != nil:
			got = r.release.Official
		case r.java != nil:
			got = "Maven"
		}
		if err != nil || got != want {
			t.Errorf("%s: got %s, %v; want %s", ref, got, err, want)
		}
	}
}

// An error must tell a missing version from a failed download.
func TestVersionThatCondaLacks(t *testing.T) {
	const micromamba = `#!/bin/sh
[ "$1" = search ] || { echo no luck; exit 1; }
echo '{"result": {"pkgs": [{"version": "7.0.10"}, {"version": "5.0.3"}, {"version": "7.0.4"}, {"version": "7.0.4"}]}}'`
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "micromamba"), []byte(micromamba), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	for version, want := range map[string]string{"7.0.1": "conda-forge has 7.0.4, 7.0.10.", "7.0.4": "no luck"} {
		r, _, err := releases().find(prefix + "redis:" + version)
		if err != nil {
			t.Fatal(err)
		}
		err = (&job{recipe: r, version: version, cache: dir, dir: dir, root: dir}).conda(t.Context())
		if err == nil || errors.Is(err, ErrVersion) != (version == "7.0.1") || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "--image redis:"+version) {
			t.Errorf("%s: got %v, want %q", version, err, want)
		}
	}
}

func TestAFailedBuildAdvisesTheOfficialImage(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/build"):
			http.Error(w, "building is forbidden", http.StatusForbidden)
		case strings.Contains(r.URL.Path, "/images/faultline/"):
			http.NotFound(w, r)
		default:
			fmt.Fprint(w, `{"Arch": "other"}`) // so the engine builds, not this machine
		}
	}))
	defer engine.Close()
	c, err := client.New(client.WithHost("tcp://"+engine.Listener.Addr().String()), client.WithAPIVersion("1.41"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	b := releases()
	b.Engine, b.Cache = c, t.TempDir()
	_, err = b.Ensure(t.Context(), prefix+"zookeeper")
	if text := fmt.Sprint(err); !strings.Contains(text, "forbidden") || !strings.HasSuffix(text, "--image zookeeper:3.9") {
		t.Errorf("got %v", err)
	}
}
