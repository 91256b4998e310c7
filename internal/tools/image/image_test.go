package main

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestImage follows every reference in an image, as container engines do.
func TestImage(t *testing.T) {
	r := &release{version: "1.2.3", date: time.Unix(1e9, 0)}
	pack := func() []byte {
		var i image
		for _, arch := range []string{"amd64", "arm64"} {
			if err := i.add(r, arch, []byte("binary for "+arch)); err != nil {
				t.Fatal(err)
			}
		}
		b, err := i.pack(r)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	packed := pack()
	if !bytes.Equal(packed, pack()) {
		t.Error("the same binaries lead to different images")
	}
	blobs := map[string][]byte{}
	for archive := tar.NewReader(bytes.NewReader(packed)); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		if blobs[h.Name], err = io.ReadAll(archive); err != nil {
			t.Fatal(err)
		}
	}
	type descriptor struct {
		MediaType, Digest string
		Size              int
		Platform          struct{ Architecture string }
	}
	type manifest struct {
		Manifests, Layers []descriptor
		Config            *descriptor
	}
	var platforms []string
	seen := 0
	var follow func(name string)
	follow = func(name string) {
		data, ok := blobs[name]
		if !ok {
			t.Fatalf("%s is missing", name)
		}
		seen++
		var m manifest
		if json.Unmarshal(data, &m) != nil {
			return // a layer
		}
		if m.Config != nil && m.Config.Digest != "" {
			m.Layers = append(m.Layers, *m.Config)
		}
		for _, d := range slices.Concat(m.Manifests, m.Layers) {
			blob := "blobs/sha256/" + strings.TrimPrefix(d.Digest, "sha256:")
			if len(blobs[blob]) != d.Size || digest(blobs[blob]) != d.Digest {
				t.Errorf("%s refers to %s, whose size or digest differs", name, blob)
			}
			if d.Platform.Architecture != "" {
				platforms = append(platforms, d.Platform.Architecture)
			}
			follow(blob)
		}
	}
	follow("index.json")
	if !slices.Equal(platforms, []string{"amd64", "arm64"}) || seen != len(blobs)-2 { // oci-layout, manifest.json
		t.Errorf("platforms %v; %d of %d files are referred to", platforms, seen, len(blobs))
	}
}
