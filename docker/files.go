package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/pods"
)

// copyConfigs copies the files of cluster.Container.Configs into a container that has not started yet.
// The archive must not be compressed. Some engines would unpack it with a program of the image, as
// root on the host (CVE-2026-41567).
func (c *Cluster) copyConfigs(ctx context.Context, id string, configs map[string]string) (err error) {
	if len(configs) == 0 {
		return nil
	}
	var b bytes.Buffer
	archive := tar.NewWriter(&b)
	for path, text := range configs {
		err = errors.Join(err, archive.WriteHeader(&tar.Header{Name: strings.TrimPrefix(path, "/"), Mode: 0o444, Size: int64(len(text))}))
		_, written := io.WriteString(archive, text)
		err = errors.Join(err, written)
	}
	if err = errors.Join(err, archive.Close()); err == nil {
		_, err = c.engine.CopyToContainer(ctx, id, client.CopyToContainerOptions{DestinationPath: "/", Content: &b})
	}
	if err != nil {
		return fmt.Errorf("docker: cannot copy the configuration files: %w", err)
	}
	return nil
}

// copyFiles copies a folder of this machine into a container that has not started yet. If folder is
// "", it does nothing.
func (c *Cluster) copyFiles(ctx context.Context, id, folder string) error {
	if folder == "" {
		return nil
	}
	r, w := io.Pipe()
	go func() { w.CloseWithError(pods.Pack(w, folder)) }()
	_, err := c.engine.CopyToContainer(ctx, id, client.CopyToContainerOptions{DestinationPath: "/", Content: r})
	_ = r.Close() // if the copy has failed, this ends Pack
	if err != nil {
		return fmt.Errorf("docker: cannot copy the files in %s: %w", folder, err)
	}
	return nil
}
