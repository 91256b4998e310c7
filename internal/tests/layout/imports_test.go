package layout_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// Users compile all that these packages import, whether they call it or not. `make compile-speed` measures how long
// that takes. The lists have patterns for the function matches.
const (
	// ofHistories decodes UTF-16 and ISO 8859-1.
	ofHistories = "golang.org/x/text/encoding golang.org/x/text/encoding/internal/... golang.org/x/text/encoding/unicode " +
		"golang.org/x/text/encoding/charmap golang.org/x/text/internal/utf8internal golang.org/x/text/runes golang.org/x/text/transform "
	ofCheckers = ofHistories + "golang.org/x/sync/... golang.org/x/sys/... github.com/anishathalye/porcupine/... "
	// ofRequests has the codecs of PostgreSQL and gRPC, without their drivers.
	ofRequests = "github.com/jackc/pgx/v5/pgproto3 github.com/jackc/pgx/v5/internal/pgio github.com/jackc/pgx/v5/internal/iobufpool " +
		"golang.org/x/net/... golang.org/x/text/secure/bidirule golang.org/x/text/unicode/... " +
		"google.golang.org/protobuf/encoding/protowire google.golang.org/protobuf/internal/... "
	// ofRuns adds the files of schedules, and the load of the machine.
	ofRuns = ofCheckers + ofRequests + "go.yaml.in/yaml/v3 github.com/shirou/gopsutil/v4/... github.com/tklauser/... " +
		"github.com/ebitengine/purego/... "
	// onlyForCommand has the slow packages of faultline and of the standard library that no Go test needs.
	onlyForCommand = "clients/systemfile clients/userbuild docker docker/images docker/compose internal/env/existing " +
		"internal/env/local internal/env/sim internal/stores/... internal/suites/... archive/zip debug/..."
)

func TestUsersCompileOnlyWhatTheyNeed(t *testing.T) {
	allowed := map[string]string{
		"options":       "",
		"history":       ofHistories,
		"checker/auto":  ofCheckers,
		".":             ofRuns,
		"faultlinetest": ofRuns,
		"faultlinetc":   ofRuns + "github.com/hashicorp/yamux " + importsOf(t, "github.com/testcontainers/testcontainers-go"),
	}
	for _, p := range packages(t) {
		libraries, isListed := allowed[p.ImportPath]
		delete(allowed, p.ImportPath)
		if !isListed {
			continue
		}
		unwanted := slices.DeleteFunc(p.Deps, func(dep string) bool { return isAllowed(dep, libraries) })
		if len(unwanted) > 0 {
			t.Errorf("%s imports %q, directly or indirectly", p.ImportPath, unwanted)
		}
	}
	for missing := range allowed {
		t.Errorf("there is no package %s", missing)
	}
}

func isAllowed(pkg, libraries string) bool {
	name, isOurs := local(pkg)
	host, _, _ := strings.Cut(pkg, "/")
	if isOurs || !strings.Contains(host, ".") {
		return !matches(name, onlyForCommand)
	}
	return matches(pkg, libraries)
}

// importsOf returns a package and all that it imports, directly or indirectly.
func importsOf(t *testing.T, pkg string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "list", "-deps", pkg)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	return string(out)
}
