package compose

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// This file passes all that a service can print to package secrets, which decides what logs and errors may show.

// remember notes a value that came from outside the Compose files. Options are no secrets.
func (src *source) remember(name, value string) {
	if _, option := src.options[name]; !option {
		src.variables[name] = value
	}
}

// hideAll hides the values of some variables, except the folder and the profiles. Their order decides the stand-ins.
func (src *source) hideAll(variables map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		if name != "PWD" && name != "COMPOSE_PROFILES" {
			src.secrets.Variable(name, variables[name])
		}
	}
}

// environment sets the variables of a service.
func (src *source) environment(s *Service, in types.ServiceConfig) {
	s.Env = in.Environment.ToMapping()
	for name, value := range s.Env {
		outer, exported := src.Environment[name]
		if src.own[in.Name][name] == nil || exported && outer == value {
			src.remember(name, value)
		}
	}
	if in.Build != nil {
		for name, value := range in.Build.Args.ToMapping() {
			if src.Environment[name] == value {
				src.remember(name, value)
			}
		}
	}
}

// hide hides the values of a service. Its names and ports stay in logs.
func (src *source) hide(s *Service) {
	hidden := src.secrets
	hidden.Keep(slices.Concat(s.Nodes, s.Aliases, slices.Sorted(maps.Values(s.containerNames)))...)
	for _, port := range s.Ports {
		hidden.Keep(strconv.Itoa(port))
	}
	src.hideAll(s.Env)
	hidden.Command(slices.Concat(s.Entrypoint, s.Command))
	texts := s.fileTexts()
	for _, v := range s.Volumes {
		texts = append(texts, settingsIn(v.Seed)...)
	}
	for _, c := range s.Copies {
		texts = append(texts, settingsIn(c.Path)...)
	}
	if s.Build != nil {
		src.hideAll(types.MappingWithEquals(s.Build.Args).ToMapping())
		texts = append(texts, s.Build.Inline, textOf(s.Build.Dockerfile))
		texts = append(texts, settingsIn(s.Build.Context)...)
	}
	for _, text := range texts {
		if !src.hiddenFiles[text] && !strings.Contains(text, "\x00") { // services often share their files
			src.hiddenFiles[text] = true
			hidden.File(text)
		}
	}
	if len(s.Health.Test) > 1 {
		hidden.Command(s.Health.Test[1:])
	}
}

// These match the names of the files in a folder that a server or its start script may read and print.
var (
	settingsFile = regexp.MustCompile(`(?i)\.(conf|cfg|cnf|acl|env|ini|properties|sh|key|pem|te?mpl(ate)?)$`)
	// dataFile matches those that can also be large tables.
	dataFile = regexp.MustCompile(`(?i)^[\w-]+$|\.(toml|ya?ml|json|xml|sql|txt)$`)
)

// A mounted folder can hold a whole application, and a hunt reads the project for each of its tests. Reading takes
// about a second for each megabyte.
const folderEntriesMax, dataFileMax = 500, 32 << 10

// settingsIn returns the texts of the files with settings in a folder, beginning with those nearest to it.
func settingsIn(folder string) (texts []string) {
	folders, left := []string{folder}, folderEntriesMax
	for ; len(folders) > 0 && left > 0; folders = folders[1:] {
		entries, _ := os.ReadDir(folders[0]) // the run reports a folder that it cannot copy
		left -= len(entries)
		for _, entry := range entries {
			path := filepath.Join(folders[0], entry.Name())
			info, err := entry.Info()
			switch {
			case err != nil:
			case entry.IsDir() && entry.Name() != ".git" && entry.Name() != "runs":
				folders = append(folders, path)
			case settingsFile.MatchString(entry.Name()), dataFile.MatchString(entry.Name()) && info.Size() <= dataFileMax:
				texts = append(texts, textOf(path))
			}
		}
	}
	return texts
}
