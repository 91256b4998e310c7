package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/moby/moby/client"
	tc "github.com/testcontainers/testcontainers-go"
	tclog "github.com/testcontainers/testcontainers-go/log"
)

// ErrNoEngine means that no container engine responds.
var ErrNoEngine = errors.New("cannot reach Docker")

// engineTimeout is the time limit for connecting to the engine.
const engineTimeout = 10 * time.Second

// settle configures the testcontainers library. It disables the library's cleanup container, since
// faultline has its own.
var settle = sync.OnceFunc(func() { //nolint:gochecknoglobals // the process has only one environment
	_ = os.Setenv("TESTCONTAINERS_RYUK_DISABLED", "true")
	_ = os.Setenv("TESTCONTAINERS_HOST_OVERRIDE", "127.0.0.1")
	tclog.SetDefault(tclog.NewNoopLogger())
})

// Open connects to the same container engine as the docker CLI. The caller must close the
// connection.
func Open(ctx context.Context) (*client.Client, error) {
	settle()
	ctx, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	if err := checkHost(ctx); err != nil {
		return nil, noEngine(err)
	}
	c, err := tc.NewDockerClientWithOpts(ctx)
	if err != nil {
		return nil, noEngine(err)
	}
	if _, err := c.Client.Ping(ctx, client.PingOptions{}); err != nil {
		_ = c.Close()
		return nil, noEngine(err)
	}
	return c.Client, nil
}

// checkHost returns an error if the engine in DOCKER_HOST does not respond. Without this check,
// testcontainers would silently use another engine.
func checkHost(ctx context.Context) error {
	host := os.Getenv(client.EnvOverrideHost)
	if host == "" {
		return nil
	}
	c, err := client.New(client.FromEnv)
	if err != nil {
		return fmt.Errorf("DOCKER_HOST=%s: %w", host, err)
	}
	_, err = c.Ping(ctx, client.PingOptions{})
	if err = errors.Join(err, c.Close()); err != nil {
		return fmt.Errorf("DOCKER_HOST=%s: %w", host, err)
	}
	return nil
}

func noEngine(err error) error {
	why, _, _ := strings.Cut(err.Error(), ";") // the rest is advice for users of testcontainers
	return fmt.Errorf("docker: %w: %s: start Docker or set DOCKER_HOST; the bundled stores also run with --on local", ErrNoEngine, why)
}
