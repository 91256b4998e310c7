package adopted

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/docker/helper"
	"github.com/faultline-dev/faultline/docker/pods"
)

// engineTimeout allows for a distant engine, to which the helper must be sent.
const engineTimeout = 10 * time.Minute

//nolint:gochecknoglobals // all tests of a process share one build, as they share one engine
var (
	helperMu sync.Mutex
	archived []byte // see helperArchive
	importMu sync.Mutex
)

// helperArchive returns a tar archive with the helper program at pods.Binary.
func helperArchive(ctx context.Context, engine *client.Client) ([]byte, error) {
	helperMu.Lock()
	defer helperMu.Unlock()
	if archived != nil {
		return archived, nil
	}
	program, err := helperProgram(ctx, engine)
	if err != nil {
		return nil, fmt.Errorf("cannot get the helper program: %w", err)
	}
	var b bytes.Buffer
	archive := tar.NewWriter(&b)
	folder := tar.Header{Typeflag: tar.TypeDir, Name: pods.BinaryDir[1:] + "/", Mode: 0o755}
	file := tar.Header{Name: pods.Binary[1:], Mode: 0o755, Size: int64(len(program))}
	err = errors.Join(archive.WriteHeader(&folder), archive.WriteHeader(&file))
	_, written := archive.Write(program)
	if err := errors.Join(err, written, archive.Close()); err != nil {
		return nil, err
	}
	archived = b.Bytes()
	return archived, nil
}

// helperProgram builds the helper for the engine's architecture.
func helperProgram(ctx context.Context, engine *client.Client) ([]byte, error) {
	if path := os.Getenv(helper.BinaryEnv); path != "" {
		return os.ReadFile(path)
	}
	ctx, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	version, err := engine.ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "faultline-helper-*")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	path := filepath.Join(dir, "helper")
	if err := helper.Build(ctx, helper.Agents, version.Arch, path); err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}

// helperImage returns the name of an image with the helper program. It needs no registry.
func helperImage(ctx context.Context, engine *client.Client) (string, error) {
	archive, err := helperArchive(ctx, engine)
	if err != nil {
		return "", err
	}
	name := fmt.Sprintf("localhost/faultline/helper:%.5x", sha256.Sum256(archive))
	importMu.Lock()
	defer importMu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	if _, err := engine.ImageInspect(ctx, name); !errdefs.IsNotFound(err) {
		return name, err
	}
	source := client.ImageImportSource{Source: bytes.NewReader(archive), SourceName: "-"}
	progress, err := engine.ImageImport(ctx, source, name, client.ImageImportOptions{})
	if err != nil {
		return "", fmt.Errorf("cannot import %s: %w", name, err)
	}
	defer progress.Close()
	said, _ := io.ReadAll(progress)
	if _, err := engine.ImageInspect(ctx, name); err != nil {
		return "", fmt.Errorf("cannot import %s: %w: %s", name, err, said)
	}
	return name, nil
}
