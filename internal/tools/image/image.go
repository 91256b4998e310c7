package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
)

type object = map[string]any

// image is a container image for several architectures, without a base image, in the layout of the
// Open Container Initiative. It also contains a manifest.json, so that `docker load` accepts it.
type image struct {
	blobs     []file
	manifests []object // one for each architecture
	docker    []object
}

// add adds the image of one architecture: the binary, and folders for temporary files and runs.
func (i *image) add(r *release, arch string, binary []byte) error {
	layer, err := r.archive([]file{{"faultline", 0o755, binary}, {"tmp/", 0o1777, nil}, {"work/", 0o777, nil}})
	if err != nil {
		return err
	}
	packed := i.blob("application/vnd.oci.image.layer.v1.tar+gzip", compress(layer))
	config, err := i.json("application/vnd.oci.image.config.v1+json", object{
		"created": r.date, "os": "linux", "architecture": arch,
		"config": object{"Entrypoint": []string{"/faultline"}, "WorkingDir": "/work", "Labels": object{
			"org.opencontainers.image.title": "faultline", "org.opencontainers.image.version": r.version, "org.opencontainers.image.licenses": "Apache-2.0",
		}},
		"rootfs": object{"type": "layers", "diff_ids": []string{digest(layer)}},
	})
	if err != nil {
		return err
	}
	manifest, err := i.json("application/vnd.oci.image.manifest.v1+json", object{"schemaVersion": 2, "config": config, "layers": []object{packed}})
	if err != nil {
		return err
	}
	manifest["platform"] = object{"os": "linux", "architecture": arch}
	i.manifests = append(i.manifests, manifest)
	i.docker = append(i.docker, object{
		"Config": path(config), "Layers": []string{path(packed)}, "RepoTags": []string{"faultline:" + r.version + "-" + arch},
	})
	return nil
}

// pack returns the image as a tar file.
func (i *image) pack(r *release) ([]byte, error) {
	all, err := i.json("application/vnd.oci.image.index.v1+json", object{"schemaVersion": 2, "manifests": i.manifests})
	if err != nil {
		return nil, err
	}
	all["annotations"] = object{
		"org.opencontainers.image.ref.name": r.version, "io.containerd.image.name": "docker.io/library/faultline:" + r.version,
	}
	files := i.blobs
	for name, content := range map[string]any{
		"oci-layout":    object{"imageLayoutVersion": "1.0.0"},
		"index.json":    object{"schemaVersion": 2, "manifests": []object{all}},
		"manifest.json": i.docker,
	} {
		b, err := json.Marshal(content)
		if err != nil {
			return nil, err
		}
		files = append(files, file{name, 0o644, b})
	}
	return r.archive(files)
}

func (i *image) json(mediaType string, content object) (object, error) {
	if mediaType != "application/vnd.oci.image.config.v1+json" {
		content["mediaType"] = mediaType
	}
	b, err := json.Marshal(content)
	return i.blob(mediaType, b), err
}

// blob stores data under its digest and returns its descriptor.
func (i *image) blob(mediaType string, data []byte) object {
	d := object{"mediaType": mediaType, "digest": digest(data), "size": len(data)}
	i.blobs = append(i.blobs, file{path(d), 0o644, data})
	return d
}

func digest(data []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(data)) }

// path returns the path of a blob in the image.
func path(descriptor object) string {
	return "blobs/sha256/" + descriptor["digest"].(string)[len("sha256:"):] //nolint:forcetypeassert // see blob
}
