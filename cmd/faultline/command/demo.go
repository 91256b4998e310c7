//go:build faultline_demo

package command

// `make demo` starts only local processes, and must not wait until Docker, Compose and Kubernetes are compiled. This
// file replaces the files that import them.

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients"
)

var errNoEngine = errors.New("the demo has no containers; use the program that `make build` writes")

func containerCommands(*Env) []*cobra.Command { return nil }

func pingEngine(context.Context) error { return errNoEngine }

func (*Env) checkBinaries(context.Context, bool, ...faultline.Test) error { return nil }

func composeWarnings(clients.System, bool) []string { return nil }

func writeComposeSystem(context.Context, *Env, string, string) error { return errNoEngine }

func describeCompose(context.Context, string, string, string) (string, error) { return "", errNoEngine }

func needsPod(faultline.Test) bool { return false }

func (*Env) delegateRun(context.Context, view, faultline.Test, seedFlags) error { return errNoEngine }

func (*Env) delegateRecorded(context.Context, view, faultline.Run, string) error { return errNoEngine }
