//go:build !faultline_demo

package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/moby/moby/client"
	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/docker"
	"github.com/faultline-dev/faultline/docker/images"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

func newImagesCmd(env *Env) *cobra.Command {
	all := &cobra.Command{
		Use: "images",
		Example: `  faultline images list
  faultline images build etcd redis`,
		Short: "Build and list the container images of the systems",
		Long: `The images are built from Go modules, Maven artifacts, the packages of Debian and conda-forge,
and faultline's own binary. Without micromamba, the official image of a version replaces
conda-forge's package. 'faultline run' builds missing images automatically.`,
		RunE: noSubcommand,
		Args: noArgs,
	}
	all.AddCommand(newImagesBuildCmd(env), newImagesListCmd(env))
	return all
}

// knownImages returns the images of all systems.
func (env *Env) knownImages() (known []clients.Image) {
	for _, s := range env.Systems {
		known = append(known, s.Startup.Images...)
	}
	return known
}

func newImagesBuildCmd(env *Env) *cobra.Command {
	var quiet bool
	cmd := &cobra.Command{
		Use:   "build [SYSTEM[:VERSION]...]",
		Short: "Build images, by default those of all systems in their default versions",
		Example: `  faultline images build
  faultline images build etcd:3.5.2 redis`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			known := env.knownImages()
			if len(args) == 0 {
				args = []string{"faultline"}
				for _, i := range known {
					if !slices.Contains(args, i.Name) {
						args = append(args, i.Name)
					}
				}
			}
			return withEngine(cmd.Context(), func(e *client.Client) error {
				b := images.Builder{Engine: e, Images: known, Progress: func(text string) {
					if !quiet {
						fmt.Fprintln(env.Stderr, text)
					}
				}}
				for _, a := range args {
					ref, err := b.Ensure(cmd.Context(), images.Ref(a, ""))
					if err != nil {
						return err
					}
					fmt.Fprintln(env.Stdout, ref)
				}
				return nil
			})
		},
	}
	cmd.Flags().BoolVar(&quiet, "quiet", false, "print only the names of the images")
	return cmd
}

func newImagesListCmd(env *Env) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:     "list [SYSTEM[:VERSION]]",
		Example: "  faultline images list",
		Short:   "List the images that faultline has built on this machine",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withEngine(cmd.Context(), func(e *client.Client) error {
				all, err := images.Builder{Engine: e}.List(cmd.Context())
				if err != nil {
					return err
				}
				if len(args) > 0 {
					all = slices.DeleteFunc(all, func(i images.Image) bool { return i.Name != args[0] && i.Name+":"+i.Version != args[0] })
				}
				if asJSON {
					return printJSON(env.Stdout, all)
				}
				return printImages(env, all)
			})
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the list as JSON")
	return cmd
}

func printImages(env *Env, all []images.Image) error {
	if len(all) == 0 {
		return env.print(render.Paragraph("no images yet; `faultline run` builds the images that it needs, `faultline images build` builds all"))
	}
	t := render.Table{Unbroken: true}
	for _, i := range all {
		t.Rows = append(t.Rows, render.Cells(i.Ref, fmt.Sprint(i.Bytes>>20, " MB"), i.Created.Format("2006-01-02 15:04")))
	}
	return env.print(t)
}

// withEngine connects to the container engine and calls f.
func withEngine(ctx context.Context, f func(*client.Client) error) error {
	e, err := docker.Open(ctx)
	if err != nil {
		return exit.Brokenf("%w", err)
	}
	if err := cmp.Or(f(e), e.Close()); err != nil {
		return err
	}
	return nil
}

// pingEngine returns an error unless the container engine answers.
func pingEngine(ctx context.Context) error {
	return withEngine(ctx, func(*client.Client) error { return nil })
}

// errNoEngine lets the files that the demo compiles recognize this error without importing Docker.
var errNoEngine = docker.ErrNoEngine
