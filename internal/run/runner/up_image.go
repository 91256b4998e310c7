package runner

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
)

// ImageVersion starts a node from the image that a test names, and returns the version that it
// reports. The version decides which settings the nodes accept, and which known bugs they have.
// It returns "" if there is no image or no answer; a run then reports what is wrong.
func (s Session) ImageVersion(ctx context.Context, parts spec.Parts, t spec.Test) string {
	j, ok := job.ToAskVersion(parts, t)
	if !ok {
		return ""
	}
	s.log("asking %s for its version", cmp.Or(t.Binary, "the image "+cmp.Or(t.Image, "of "+t.System+" "+t.Version)))
	s.Keep, s.Progress = nil, nil
	c, err := s.StartCluster(ctx, j)
	if err == nil {
		err = c.Close(ctx)
	}
	if err != nil {
		if !errors.Is(err, context.Canceled) {
			reason, _, _ := strings.Cut(err.Error(), "\n")
			s.log("the version is unknown: %s", reason)
		}
		return ""
	}
	if version := c.version(); j.Launches(version) {
		return version
	}
	return ""
}
