package compose

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/types"
	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/base/charset"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/options"
)

// maxFileSize is the size of the largest Compose file, in bytes.
const maxFileSize = 1 << 20

// maxServices limits the services of one file, including omitted ones. The time to read them grows faster than their
// number.
const maxServices = 500

// source is what compose-go has read, without the services that a run does not start.
type source struct {
	*types.Project

	name  string // of the first file, for messages
	files []types.ConfigFile
	// own has the environments of the services without the variables of their env_file.
	own map[string]types.MappingWithEquals
	// variables has the values that came from outside the Compose files.
	variables   map[string]string
	secrets     *secrets.Set
	hiddenFiles map[string]bool // the texts that secrets has got
	options     map[string]string
	// These become Project.Warnings, Project.DiskWarnings, and the rest of Project.Notes.
	notes, diskNotes, routineNotes notes
}

func read(ctx context.Context, c clients.Compose, values map[string]string) (*source, error) {
	src := &source{name: c.Files[0], variables: map[string]string{}, options: values, secrets: &secrets.Set{}, hiddenFiles: map[string]bool{}}
	for _, path := range c.Files {
		file, err := readFile(path)
		if err != nil {
			return nil, err
		}
		src.files = append(src.files, file)
	}
	if err := src.load(ctx, c); err != nil {
		src.hideAll(src.variables)
		return nil, src.secrets.Error(fmt.Errorf("%s: %w", src.name, err))
	}
	return src, nil
}

// obsoleteVersion matches the key "version", about which compose-go would write to standard error.
var obsoleteVersion = regexp.MustCompile(`(?m)^version:`)

func readFile(path string) (types.ConfigFile, error) {
	failed := func(err error) (types.ConfigFile, error) {
		if p, ok := errors.AsType[*os.PathError](err); ok {
			err = p.Err
		}
		return types.ConfigFile{}, fmt.Errorf("the Compose file %s: %w", path, err)
	}
	switch info, err := os.Stat(path); {
	case err != nil:
		return failed(err)
	case !info.Mode().IsRegular():
		return failed(errors.New("not a regular file"))
	case info.Size() > maxFileSize:
		return failed(fmt.Errorf("larger than %d bytes", maxFileSize))
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return failed(err)
	}
	if content, err = charset.Decode(content); err != nil {
		return failed(err)
	}
	if count := len(servicesIn(content)); count > maxServices {
		return failed(fmt.Errorf("it has %d services, but faultline reads at most %d, and a cluster has at most %d nodes; "+
			"copy the services that the test needs into a file of their own", count, maxServices, maxNodes))
	}
	content = obsoleteVersion.ReplaceAll(content, []byte("x-obsolete-version:"))
	return types.ConfigFile{Filename: path, Content: content}, nil
}

func (src *source) load(ctx context.Context, c clients.Compose) (err error) {
	details := types.ConfigDetails{ConfigFiles: slices.Clone(src.files)}
	if details.WorkingDir, err = filepath.Abs(filepath.Dir(src.name)); err != nil {
		return err
	}
	if details.Environment, err = src.environmentIn(details.WorkingDir); err != nil {
		return err
	}
	maps.Copy(details.Environment, src.options)
	src.Project, err = loader.LoadWithContext(ctx, details, func(o *loader.Options) {
		o.SetProjectName(cmp.Or(loader.NormalizeProjectName(filepath.Base(details.WorkingDir)), "project"), false)
		if name := loader.NormalizeProjectName(details.Environment["COMPOSE_PROJECT_NAME"]); name != "" {
			o.SetProjectName(name, true)
		}
		o.Profiles, o.Interpolate.Substitute = c.Profiles, src.substitute
		if profiles := details.Environment["COMPOSE_PROFILES"]; c.Profiles == nil && profiles != "" {
			o.Profiles = strings.Split(strings.ReplaceAll(profiles, " ", ""), ",")
			src.remember("COMPOSE_PROFILES", profiles)
		}
		o.SkipResolveEnvironment, o.SkipResolveLabels = true, true // omitted services need no files
	})
	if err != nil {
		return err
	}
	if len(src.Jobs) > 0 {
		src.notes.add("jobs", "the top-level key jobs is ignored", "")
	}
	if err := src.omit(c); err != nil {
		return err
	}
	src.own = map[string]types.MappingWithEquals{}
	for name, s := range src.Services {
		src.own[name] = maps.Clone(s.Environment)
	}
	return src.readEnvFiles()
}

// substitute replaces the variables in a text, and remembers their values.
func (src *source) substitute(text string, lookup template.Mapping) (string, error) {
	remember := func(name string) (string, bool) {
		value, set := lookup(name)
		if set {
			src.remember(name, value)
		} else if withoutDefault(name).MatchString(strings.ReplaceAll(text, "$$", "")) {
			src.notes.add(conffile.Value, src.describeUnset(text, name), "")
		}
		return value, set
	}
	replaced, err := template.SubstituteWithOptions(text, remember, template.WithoutLogging)
	if _, ok := errors.AsType[*template.InvalidTemplateError](err); ok { // compose-go would print the whole text
		return "", errors.New("a $ begins no valid variable; write $$ for a dollar sign")
	}
	return replaced, err
}

// usualVariable matches a variable in braces whose name is in upper case.
var usualVariable = regexp.MustCompile(`^\$\{[A-Z][A-Z\d_]*\}$`)

// describeUnset returns the note for a variable in a text that is not set. It names only a variable in the usual form,
// since any other may be the part of a password after a $.
func (src *source) describeUnset(text, name string) string {
	use := withoutDefault(name)
	if usualVariable.MatchString(use.FindString(text)) {
		return "the variable " + name + " is not set, so it is empty"
	}
	place := "a Compose file"
	for _, f := range src.files {
		if at := use.FindIndex(f.Content); at != nil {
			place = fmt.Sprintf("%s:%d", filepath.Base(f.Filename), 1+bytes.Count(f.Content[:at[0]], []byte("\n")))
		}
	}
	return place + " uses a variable that is not set, so it is empty; write $$ for a dollar sign"
}

// withoutDefault matches $NAME and ${NAME}.
func withoutDefault(name string) *regexp.Regexp {
	name = regexp.QuoteMeta(name)
	return regexp.MustCompile(`\$` + name + `\b|\$\{` + name + `\}`)
}

// omit checks the names of services in c, and removes the services that a run does not start.
func (src *source) omit(c clients.Compose) error {
	known := slices.Concat(src.ServiceNames(), src.DisabledServiceNames())
	for _, name := range slices.Concat(c.Omit, c.Jobs, slices.Sorted(maps.Keys(c.Data))) {
		if !slices.Contains(known, name) {
			return fmt.Errorf("the system file names an %w", options.Unknown("service", name, known))
		}
	}
	for _, name := range src.DisabledServiceNames() {
		s, kind := src.DisabledServices[name], conffile.Assumed
		if slices.ContainsFunc(protocols(), func(p protocol) bool { return p.isRunBy(s) }) {
			kind = conffile.Services
		}
		if !slices.Contains(c.Omit, name) {
			src.routineNotes.add(kind, "not started without its profile; set COMPOSE_PROFILES="+strings.Join(s.Profiles, ","), name)
		}
	}
	for _, name := range c.Omit {
		src.routineNotes.add(conffile.Assumed, "left out", name)
	}
	maps.DeleteFunc(src.Services, func(name string, s types.ServiceConfig) bool {
		return slices.Contains(c.Omit, name) || s.GetScale() == 0
	})
	return nil
}

// definitionOf returns the file and line at which a service is first defined. If an included file defines it, the line is 0.
func (src *source) definitionOf(service string) (conffile.File, conffile.Line) {
	for _, f := range src.files {
		if line, defined := servicesIn(f.Content)[service]; defined {
			return conffile.File{Path: filepath.Base(f.Filename), Text: string(f.Content)}, conffile.Line{Path: f.Filename, Number: line}
		}
	}
	return conffile.File{}, conffile.Line{Path: src.name}
}

// position returns the place of a service for a message.
func (src *source) position(service string) string {
	_, at := src.definitionOf(service)
	return strings.TrimSuffix(at.Place(), ":0")
}

// servicesIn returns the line of each service in a file. It leaves the errors of the file to compose-go.
func servicesIn(content []byte) map[string]int {
	var doc struct{ Services yaml.Node }
	if yaml.Unmarshal(content, &doc) != nil {
		return nil
	}
	lines := map[string]int{}
	for pair := range slices.Chunk(doc.Services.Content, 2) {
		lines[pair[0].Value] = pair[0].Line
	}
	return lines
}

func buildOf(in *types.BuildConfig) *Build {
	if in == nil {
		return nil
	}
	b := &Build{Context: in.Context, Target: in.Target, Dockerfile: in.Dockerfile, Inline: in.DockerfileInline, Args: in.Args}
	if !filepath.IsAbs(b.Dockerfile) {
		b.Dockerfile = filepath.Join(b.Context, cmp.Or(b.Dockerfile, "Dockerfile"))
	}
	return b
}
