package docker

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/moby/moby/client"
	tc "github.com/testcontainers/testcontainers-go"

	"github.com/faultline-dev/faultline/pods"
)

// withConfigs gives a container the files of cluster.Container.Configs.
func withConfigs(configs map[string]string) tc.CustomizeRequestOption {
	var files []tc.ContainerFile
	for path, text := range configs {
		files = append(files, tc.ContainerFile{Reader: strings.NewReader(text), ContainerFilePath: path, FileMode: 0o444})
	}
	return tc.WithFiles(files...)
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
