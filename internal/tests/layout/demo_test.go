package layout_test

import (
	"os/exec"
	"strings"
	"testing"
)

// light excludes command lines, container engines, Kubernetes and the drivers of databases.
const light = "... -github.com/spf13/... -github.com/testcontainers/... -github.com/moby/... -k8s.io/... -go.etcd.io/... " +
	"-github.com/redis/... -github.com/jackc/... -github.com/twmb/... -github.com/nats-io/... -github.com/apache/... " +
	"-github.com/go-sql-driver/... -github.com/go-zookeeper/... -github.com/compose-spec/... " + ofRequests

func TestTheDemoCompilesNoContainersAndNoDrivers(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-tags", "faultline_demo", "-deps", module+"/cmd/faultline").Output()
	if err != nil {
		t.Fatal(err)
	}
	for pkg := range strings.FieldsSeq(string(out)) {
		if !matches(pkg, light+"github.com/spf13/... -golang.org/x/crypto/ssh/...") {
			t.Errorf("the demo imports %s", pkg)
		}
	}
}
