package spec

import (
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/run/contents"
)

// ContentsOf names the files and images on which the results of a resolved test depend.
func ContentsOf(t Test, system clients.System, on clients.Environment) contents.Subject {
	var build []string
	if on.Build != nil {
		build, _ = on.Build(system, t.Binary) // resolving the test has reported an error
	}
	return contents.Subject{
		System: system, On: on, Options: Subset(system.Options, t.Options), Version: t.Version,
		Client: RealClient(t), ClientDir: t.Options[ClientDir], Hidden: hiddenTexts(t),
		Images: []string{t.Image, t.Options[ClientImage]},
		Files:  slices.Concat(build, []string{t.Plan, t.FaultFile}, conffile.Paths(t.Config)),
	}
}
