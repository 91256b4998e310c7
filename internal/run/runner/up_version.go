package runner

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/cluster"
)

// askVersion asks the nodes for the system's version if the user has chosen none, as with a custom image, or only a
// series such as 8.8. Known bugs are listed by release, so a series would match the wrong ones.
func (s *inquiry) askVersion(ctx context.Context) {
	chosen := s.report.version
	isMajor := !strings.Contains(chosen, ".") && !slices.Contains(s.System.Versions.Known, chosen) // PostgreSQL 15 names Debian's build
	isSeries := isMajor || strings.Count(chosen, ".") == 1
	if s.System.Versions.Running == nil || chosen != "" && !isSeries {
		return
	}
	reported, err := s.reportedVersion(ctx)
	switch {
	case err != nil:
		s.Warn(fmt.Sprintf("cannot find out which version of %s the nodes run: %v", s.System.Name, err))
	case chosen == "" || strings.HasPrefix(reported, chosen+"."):
		s.report.version = reported
	}
}

func (s *inquiry) reportedVersion(ctx context.Context) (version string, err error) {
	for _, n := range cluster.Serving(s.Cluster) {
		try, cancel := s.Runtime.WithTimeout(ctx, time.Second)
		version, err = s.System.Versions.Running(try, s.Target(n))
		cancel()
		if err == nil {
			break
		}
	}
	return version, err
}

// originTimeout limits the one request to the container engine that askOrigin needs.
const originTimeout = 5 * time.Second

// askOrigin notes where the server has come from. Two builds of one version can behave differently.
func (s *inquiry) askOrigin(ctx context.Context) {
	if c, knows := s.Cluster.(interface {
		ImageOrigin(ctx context.Context) string
	}); knows {
		ctx, cancel := s.Runtime.WithTimeout(ctx, originTimeout)
		defer cancel()
		s.report.origin = c.ImageOrigin(ctx)
	}
}
