//go:build !short

package tests_test

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker"
	"github.com/faultline-dev/faultline/docker/pods"
)

// script prints what a container was given, and 12 MB more: Kubernetes rotates logs at 10 MiB.
const script = `#!/bin/sh
echo "got $VALUE, $(cat /etc/test/config), $(wc -c <link) bytes"
echo start >>/data/starts
yes "$(printf %01000d 0)" | head -n 12000
echo "$1 has $(wc -l </data/starts) starts"
sleep 1000`

// A container gets everything in its cluster.Container, and its log and data can be read.
func TestIntegrationContainer(t *testing.T) {
	dir, ctx := t.TempDir(), t.Context()
	must(t, os.WriteFile(filepath.Join(dir, "script"), []byte(script), 0o755),
		os.WriteFile(filepath.Join(dir, "large"), make([]byte, 600_000), 0o644), os.Symlink("large", filepath.Join(dir, "link")))
	images := redis.System().Startup.Images
	c, _ := up(t, clients.System{
		Ready: func(context.Context, clients.Target) error { return nil },
		Pod: func(l cluster.Launch) (cluster.Pod, error) {
			return cluster.Pod{Containers: []cluster.Container{{
				Name: "db", Image: images[0].Ref(""), Entrypoint: []string{"./script"}, Args: []string{"old"}, Data: l.Dir, Files: dir,
				Env: map[string]string{"VALUE": "$(a) $$"}, Configs: map[string]string{"/etc/test/config": `"b"`},
			}}}, nil
		},
		Startup: clients.Startup{Images: images},
	}, 1, nil)
	logged(t, c, `got $(a) $$, "b", 600000 bytes`, "old has 1 starts")

	out, err := c.Exec(ctx, "n1", []string{"sh", "-c", `echo "$VALUE"; grep CapBnd /proc/self/status; exit 3`})
	const usual = "00000000a80405fb" // Docker's default without NET_RAW
	if out != "$(a) $$\nCapBnd:\t"+usual+"\n" || err == nil || !strings.Contains(err.Error(), "exit code 3") {
		t.Errorf("a command printed %q: %v", out, err)
	}
	if out, _ := c.Exec(ctx, "n1", []string{"sh", "-c", "grep -l FAULTLINE_KEY= /proc/*/environ 2>/dev/null; ls /var/run/secrets 2>/dev/null"}); out != "" {
		t.Errorf("the system can read secrets in %s", out)
	}

	must(t, c.Kill(ctx, "n1"), c.Start(ctx, "n1"))
	logged(t, c, "old has 1 starts", "old has 2 starts")
	must(t, c.Rebuild(ctx, "n1", func(p *cluster.Pod) { p.Containers[0].Args[0] = "new" }))
	logged(t, c, "new has 1 starts")

	if _, isDocker := c.(*docker.Cluster); isDocker {
		if _, err := c.Archive(ctx, "n1"); err == nil {
			t.Error("Archive copied files from a running container")
		}
		must(t, c.Pause(ctx, "n1"))
	}
	archives, err := c.Archive(ctx, "n1")
	must(t, err)
	defer archives["db"].Close()
	files := tar.NewReader(archives["db"])
	for h := new(tar.Header); path.Base(h.Name) != "starts"; must(t, err) {
		h, err = files.Next()
	}
	if b, err := io.ReadAll(files); string(b) != "start\n" {
		t.Errorf("the archived file contains %q; %v", b, err)
	}
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// logged waits until the log of n1 contains all texts.
func logged(t *testing.T, c pods.Cluster, texts ...string) {
	t.Helper()
	eventually(t, func(context.Context) (any, error) {
		// On a busy machine, reading 24 MB takes longer than the deadline of one attempt.
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		logs, err := c.Logs(ctx, "n1")
		must(t, err)
		b, err := io.ReadAll(logs["db.log"])
		for _, log := range logs {
			log.Close()
		}
		for _, text := range texts {
			if !strings.Contains(string(b), text) {
				err = errors.Join(err, fmt.Errorf("the log lacks %q; it begins with %.200s", text, b))
			}
		}
		return nil, err
	})
}
