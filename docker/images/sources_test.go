package images

import "testing"

func TestServersMayNeedANewerGo(t *testing.T) {
	t.Setenv("GOTOOLCHAIN", "local")
	env := (&job{arch: "amd64"}).goEnv()
	if err := command(t.Context(), t.TempDir(), env, "sh", "-c", `test "$(go env GOTOOLCHAIN)" = auto`); err != nil {
		t.Errorf("a build keeps GOTOOLCHAIN=local: %v", err)
	}
}
