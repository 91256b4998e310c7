package command

import (
	"fmt"
	"io"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline/internal/base/build"
)

func newVersionCmd(env *Env) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version, the commit and the Go version it was built with",
		Example: "  faultline version",
		RunE:    func(*cobra.Command, []string) error { return printVersion(env.Stdout) },
	}
}

func printVersion(w io.Writer) error {
	v, c := build.Version()
	_, err := fmt.Fprintf(w, "faultline %s (commit %s, %s %s/%s)\n",
		v, c, runtime.Version(), runtime.GOOS, runtime.GOARCH)
	return err
}
