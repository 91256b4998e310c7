//go:build !faultline_demo

package command

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/docker/images"
)

// checkBinaries builds the images for the user's binaries before a suite or a hunt, because only that shows whether a
// file can run. It returns only bad input. The runs meet any other error again, and report it in all outputs.
func (env *Env) checkBinaries(ctx context.Context, loud bool, tests ...faultline.Test) error {
	var b images.Builder
	if loud {
		b.Progress = func(text string) { fmt.Fprintln(env.Stderr, text) }
	}
	checked := map[[2]string]bool{}
	for _, t := range tests {
		i := slices.IndexFunc(env.Systems, func(s clients.System) bool { return s.Name == t.System })
		if t.Binary == "" || i < 0 || checked[[2]string{t.System, t.Binary}] {
			continue
		}
		checked[[2]string{t.System, t.Binary}] = true
		err := withEngine(ctx, func(engine *client.Client) error {
			b.Engine = engine
			_, err := b.EnsureBinary(ctx, env.Systems[i], t.Binary)
			return err
		})
		if errors.Is(err, faultline.ErrInput) {
			return err
		}
	}
	return nil
}
