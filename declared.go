package faultline

import (
	"context"
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/systemfile"
	"github.com/faultline-dev/faultline/internal/exit"
)

// systemFile is the name under which a run's folder stores a copy of the user's system definition.
const systemFile = "system.yaml"

// declare reads the file that defines the system, if the test names one.
func (j *job) declare() error {
	path := j.test.System
	if !systemfile.Is(path) {
		return nil
	}
	s, err := systemfile.Open(path)
	if err != nil {
		return exit.Usagef("%w", err)
	}
	if slices.ContainsFunc(j.lab.Systems, func(o clients.System) bool { return o.Name == s.Name }) {
		return exit.Usagef("%s: faultline already has a built-in system named %s; choose another name", path, s.Name)
	}
	j.lab.Systems = append(slices.Clip(j.lab.Systems), s)
	j.test.System, j.record.SystemFile = s.Name, path
	return nil
}

// learn finds out which operations the system's clients support. It returns an error if the
// workload needs another operation.
func (j *job) learn(ctx context.Context) error {
	if j.system.Learn == nil {
		return nil
	}
	if err := j.system.Learn(ctx, j.sysOpts); err != nil {
		return exit.Usagef("%w", err)
	}
	_, err := j.instance()
	return err
}
