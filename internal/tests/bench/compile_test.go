//go:build !short

package bench

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/faultline-dev/faultline/docker/helper"
	"github.com/faultline-dev/faultline/internal/tests/speed"
)

// BenchmarkCompile measures how much processor time faultline adds to the first `go test` of a module that already
// uses testcontainers. It uses Go's default flags and an empty build cache.
func BenchmarkCompile(b *testing.B) {
	source, err := filepath.Abs("../../..")
	if err != nil {
		b.Fatal(err)
	}
	user := tree(filepath.Join(b.TempDir(), "user"))
	for name, content := range map[string]string{
		"first/start_test.go": "start", "second/start_test.go": "start", "faults/start_test.go": "start", "faults/faults_test.go": "faults",
	} {
		text, err := os.ReadFile("testdata/compile/" + content + ".go.txt")
		path := filepath.Join(string(user), name)
		if err := errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, text, 0o600)); err != nil {
			b.Fatal(err)
		}
	}
	const module = "github.com/faultline-dev/faultline"
	user.run(b, `go mod init example.com/user && go mod edit -require "$1@v0.0.0" -replace "$1=$2" && go mod tidy`, module, source)
	seconds := func(script string, args ...string) float64 {
		return speed.ProcessorTime(func() { user.run(b, script, args...) }).Seconds()
	}
	const test = `go test -run '^$' "$1"`
	without := seconds(test, "./first")
	again := seconds(test, "./second") // what each test costs, mainly for linking
	added := seconds(test, "./faults") - again
	// Adopt builds this program when the test runs, as helper.Build does.
	agents := seconds(`CGO_ENABLED=0 GOOS=linux go build -ldflags='-s -w' -o agents "$1"`, helper.Agents)
	b.Logf("%.0f s without faultline, which adds %.0f s; its agents take %.0f s more", without, added, agents)
	speed.AtMost(b, "what faultline adds to the first build of a test with testcontainers", 0.5, added/without, "x")
}
