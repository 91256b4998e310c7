package images

import (
	"errors"
	"strings"
	"testing"
)

func TestServersMayNeedANewerGo(t *testing.T) {
	t.Setenv("GOTOOLCHAIN", "local")
	env := (&job{arch: "amd64"}).goEnv()
	if err := command(t.Context(), t.TempDir(), env, "sh", "-c", `test "$(go env GOTOOLCHAIN)" = auto`); err != nil {
		t.Errorf("a build keeps GOTOOLCHAIN=local: %v", err)
	}
}

func TestFailedDownloadKeepsItsMessage(t *testing.T) {
	for message, unknown := range map[string]bool{
		"go: download go1.26 for linux/amd64: toolchain not available": false,
		"go: example.com/server@v9.9.9: unknown revision v9.9.9":       true,
	} {
		err := new(job).noVersion(errors.New(message))
		if errors.Is(err, ErrVersion) != unknown || !strings.Contains(err.Error(), message) {
			t.Errorf("%q becomes %q", message, err)
		}
	}
}
