package etcd

import (
	"embed"
	"errors"
	"fmt"

	"github.com/faultline-dev/faultline/clients"
)

//go:embed image
var files embed.FS

// debian is the version of the package etcd-server in Debian 12.
const debian = "3.4.23"

// image returns the image of etcd, which is built from its Go modules.
func image() clients.Image {
	return clients.Image{
		Name: "etcd", Files: files, Module: module,
		Versions: []string{"3.7.5", "3.7.3", "3.6.18", "3.6.16", "3.6.0", "3.5.35", "3.5.9", "3.5.2", "3.5.0", debian, "3.4.3"},
		Binary:   &clients.Binary{Name: "etcd", Example: "bin/etcd", Banner: "^etcd Version"},
		Links:    map[string]string{"usr/local/bin/etcd": "/usr/bin/etcd"},
	}
}

func module(version string) (*clients.Module, error) {
	m := &clients.Module{Path: "go.etcd.io/etcd/server/v3", Query: "v" + version, Go: "1.26.0", File: "usr/local/bin/etcd"}
	var major, minor, patch int
	switch _, err := fmt.Sscanf(version, "%d.%d.%d", &major, &minor, &patch); {
	case err != nil || major != 3 || minor < 4:
		return nil, errors.New("expected etcd 3.4 or newer")
	case version == debian:
		return nil, nil //nolint:nilnil // Debian's package
	case version == "3.4.3":
		// Before 3.5, the path of etcd's module did not contain the major version. Such a module can
		// only be fetched by its commit.
		m.Path, m.Query, m.Go = "go.etcd.io/etcd", "v0.0.0-20191023171146-3cf2f69b5738", "1.17"
	case minor == 4:
		return nil, errors.New("of the versions 3.4.x, only 3.4.3 and " + debian + " are available")
	}
	return m, nil
}
