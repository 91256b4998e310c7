package nats

import (
	"embed"
	"errors"
	"fmt"

	"github.com/faultline-dev/faultline/clients"
)

//go:embed image
var files embed.FS

// image returns the image of NATS, which is built from its Go module.
func image() clients.Image {
	return clients.Image{Name: "nats", Files: files, Module: module, Versions: []string{"2.15.3", "2.12.1", "2.10.23", "2.10.22"}}
}

func module(version string) (*clients.Module, error) {
	var minor, patch int
	if _, err := fmt.Sscanf(version, "2.%d.%d", &minor, &patch); err != nil || minor < 10 {
		return nil, errors.New("expected NATS 2.10 or newer")
	}
	return &clients.Module{Path: "github.com/nats-io/nats-server/v2", Query: "v" + version, Go: "1.26.0", File: "nats-server"}, nil
}
