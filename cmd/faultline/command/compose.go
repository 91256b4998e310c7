package command

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/internal/compose"
	"github.com/faultline-dev/faultline/internal/exit"
)

// composeSystemFile is the name of the system file that `init --compose` writes.
const composeSystemFile = "faultline.yaml"

// writeComposeSystem writes a system file for a Compose file into a folder.
func writeComposeSystem(ctx context.Context, env *Env, file, folder string) error {
	guess, err := compose.GuessFrom(ctx, file)
	if err != nil {
		return exit.Usagef("%w", err)
	}
	absolute, err := filepath.Abs(file)
	if err != nil {
		return err
	}
	base, err := filepath.Abs(folder)
	if err != nil {
		return err
	}
	relative, err := filepath.Rel(base, absolute)
	if err != nil {
		return err
	}
	text := guess.SystemFile(systemNameFor(absolute), relative)
	if err := writeFiles(env, folder, map[string][]byte{composeSystemFile: []byte(text)}); err != nil {
		return err
	}
	project, err := compose.Load(ctx, guess.Settings(file), nil, 0)
	if err != nil {
		return exit.Usagef("the system file cannot run yet: %w", err)
	}
	env.warn(project.Notes...)
	path := shell.Quote(filepath.Join(folder, composeSystemFile))
	fmt.Fprintf(env.Stdout, "Check the guesses in it. Then test it with: faultline run --system %s\n", path)
	return nil
}

var unsafeInName = regexp.MustCompile(`[^A-Za-z0-9_.-]+`)

// systemNameFor names a system after the folder of its Compose file. No built-in system has the suffix.
func systemNameFor(file string) string {
	return fmt.Sprintf("%.50s-compose", unsafeInName.ReplaceAllString(filepath.Base(filepath.Dir(file)), "-"))
}

// composeNotes returns what a run ignores in the Compose files of a system. Their errors are
// reported when the test is resolved.
func composeNotes(s clients.System) []string {
	if s.Compose == nil {
		return nil
	}
	defaults := map[string]string{}
	for _, o := range s.Options {
		defaults[o.Name] = o.Default
	}
	project, err := compose.Load(context.Background(), *s.Compose, defaults, 0)
	if err != nil {
		return nil
	}
	return project.Notes
}
