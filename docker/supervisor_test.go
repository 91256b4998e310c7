package docker_test

import (
	"archive/tar"
	"bytes"
	"errors"
	"path"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/docker"
	"github.com/faultline-dev/faultline/docker/dockertest"
)

// A system cannot replace the program that supervises its disk, whose rights it does not have.
func TestIntegrationSupervisorIsProtected(t *testing.T) {
	s := redis.System()
	c, opts := dockertest.UpDisks(t, s, 1, map[string]string{"mode": "independent"}, "")
	engine, image := dockertest.Need(t), ""
	for _, i := range dockertest.Left(t, engine, c.RunID()) {
		if i.Kind != "container" || i.Role != "node" {
			continue
		}
		in, err := engine.ContainerInspect(t.Context(), i.ID, client.ContainerInspectOptions{})
		if err != nil {
			t.Fatal(err)
		}
		image = in.Container.Config.Image
		program := in.Container.Path
		err = put(t, engine, i.ID, path.Dir(program), tar.Header{Name: path.Base(program), Mode: 0o755})
		if err == nil {
			t.Errorf("%s was replaced in the system's container", program)
		}
	}

	out, err := c.Exec(t.Context(), "n1", []string{"sh", "-c", `echo "key=$FAULTLINE_KEY" /.faultline/*; grep CapBnd /proc/self/status`})
	if want := "key= /.faultline/*\nCapBnd:\t00000000a80405fb\n"; out != want || err != nil { // Docker's default without NET_RAW
		t.Errorf("a command printed %q, want %q; %v", out, want, err)
	}

	// An image with a volume behind a link, to have its own files mounted over the supervisor.
	const hostile = "faultline-test/hostile"
	made, err := engine.ContainerCreate(t.Context(), client.ContainerCreateOptions{Image: image})
	if err != nil {
		t.Fatal(err)
	}
	err = put(t, engine, made.ID, "/", tar.Header{Name: "innocent", Typeflag: tar.TypeSymlink, Linkname: "/.faultline-supervisor"})
	if err == nil {
		_, err = engine.ContainerCommit(t.Context(), made.ID, client.ContainerCommitOptions{Reference: hostile, Changes: []string{"VOLUME /innocent"}})
	}
	_, e := engine.ContainerRemove(t.Context(), made.ID, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
	if err = errors.Join(err, e); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if _, err := engine.ImageRemove(t.Context(), hostile, client.ImageRemoveOptions{Force: true}); err != nil {
			t.Error(err)
		}
	}()
	other, err := docker.New(docker.Config{Nodes: dockertest.Names(1), Ports: s.Ports, Pod: s.Pod, Options: opts, Image: hostile, Disks: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := other.Up(t.Context()); err == nil || !strings.Contains(err.Error(), "/innocent is a symbolic link") {
		t.Errorf("an image with a volume behind a link: %v", err)
	}
	if err := other.Down(t.Context()); err != nil {
		t.Error(err)
	}
	dockertest.Clean(t, engine, other.RunID())
}

// put writes an empty file or a link into a container.
func put(t *testing.T, engine *client.Client, id, dir string, h tar.Header) error {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	if err := errors.Join(w.WriteHeader(&h), w.Close()); err != nil {
		t.Fatal(err)
	}
	_, err := engine.CopyToContainer(t.Context(), id, client.CopyToContainerOptions{DestinationPath: dir, Content: &b})
	return err
}
