package layout_test

import (
	"os/exec"
	"strings"
	"testing"
)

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
