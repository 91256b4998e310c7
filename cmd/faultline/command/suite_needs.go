package command

import (
	"context"

	"github.com/faultline-dev/faultline"
)

// suiteNeeds is what a suite has found out about this machine before its first case.
type suiteNeeds struct {
	// noEngine says why the cases in containers cannot run. It is nil if they can, or if there are none.
	noEngine error
	// stopsAll is set if that holds for every case, so that a list of the cases would only repeat the error.
	stopsAll bool
}

// checkNeeds asks the container engine once, if some test needs it.
func (env *Env) checkNeeds(ctx context.Context, tests []faultline.Test) suiteNeeds {
	inContainers := 0
	for _, t := range tests {
		if resolved, err := env.Resolve(t.WithSeed(t.Seed)); err == nil && resolved.On == onDocker {
			inContainers++
		}
	}
	if inContainers == 0 {
		return suiteNeeds{}
	}
	err := pingEngine(ctx)
	return suiteNeeds{noEngine: err, stopsAll: err != nil && inContainers == len(tests)}
}

// prevents returns why a resolved test cannot run, or nil.
func (n suiteNeeds) prevents(t faultline.Test) error {
	if t.On == onDocker {
		return n.noEngine
	}
	return nil
}
