package compose

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/base/charset"
)

// This file reads .env and the env_file of services. They hold passwords, and compose-go quotes their lines in its
// errors and warnings. So none of those may reach the user's terminal or the log of a CI job.

// environmentIn returns the variables of this process, and those in the file .env of a folder.
func (src *source) environmentIn(folder string) (types.Mapping, error) {
	variables := types.NewMapping(os.Environ())
	variables["PWD"] = folder // files that use it expect Compose to run in their folder
	path := filepath.Join(folder, ".env")
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return variables, nil //nolint:nilerr // the file is optional
	}
	var more map[string]string
	var err error
	src.withoutWarnings(".env", func() { more, err = dotenv.GetEnvFromFile(variables, []string{path}) })
	if err != nil {
		return nil, unreadable(path)
	}
	return variables.Merge(more), nil
}

// readEnvFiles adds the variables in the env_file of each service to its environment.
func (src *source) readEnvFiles() error {
	var project *types.Project
	var err error
	src.withoutWarnings("an env_file", func() { project, err = src.WithServicesEnvironmentResolved(true) })
	if err == nil {
		src.Project = project
		return nil
	}
	for _, service := range src.Services {
		for _, file := range service.EnvFiles {
			if strings.HasPrefix(err.Error(), "failed to read "+file.Path+":") {
				return unreadable(file.Path)
			}
		}
	}
	if _, ok := errors.AsType[*fs.PathError](err); ok || strings.HasPrefix(err.Error(), "unsupported env_file format") {
		return err
	}
	return unreadable("an env_file")
}

func unreadable(file string) error {
	return fmt.Errorf("cannot read %s as lines of NAME=value; `docker compose config` shows the mistake", file)
}

// library guards the global logger of compose-go, and its table of formats.
var library sync.Mutex //nolint:gochecknoglobals // as they are

// withoutWarnings calls compose-go, and replaces its warnings with a note. It warns of a variable that is not set,
// whose name may be the part of a password after a $.
func (src *source) withoutWarnings(file string, call func()) {
	library.Lock()
	defer library.Unlock()
	dotenv.RegisterFormat("raw", parseRaw)
	var warnings bytes.Buffer
	logger := logrus.StandardLogger()
	usual := logger.Out
	logger.SetOutput(&warnings)
	call()
	logger.SetOutput(usual)
	if warnings.Len() > 0 {
		src.notes.add(conffile.Value, file+" uses a variable that is not set, so it is empty; single quotes keep a $ in a value", "")
	}
}

// parseRaw reads an env_file with `format: raw`, whose values keep their quotes and dollar signs. A name without
// a value takes that of the environment.
func parseRaw(r io.Reader, _ string, variables map[string]string, lookup func(string) (string, bool)) error {
	lines := bufio.NewScanner(charset.NewReader(r))
	lines.Buffer(nil, maxFileSize)
	for lines.Scan() {
		line := strings.TrimLeft(lines.Text(), " \t")
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		name, value, set := strings.Cut(line, "=")
		if !set {
			value, set = lookup(name)
		}
		if set {
			variables[name] = value
		}
	}
	return lines.Err()
}
