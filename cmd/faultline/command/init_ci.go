package command

import (
	"bytes"
	"embed"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/examples/client"
	"github.com/faultline-dev/faultline/internal/base/build"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

//go:embed templates/*.tmpl
var ciTemplates embed.FS

// ownSuiteFile is the name of the suite that `init --ci` writes.
const ownSuiteFile = "faultline-suite.yaml"

// initKind says what init writes for the user to test.
type initKind int

const (
	initStore initKind = iota
	initLock
	initCompose
)

// initTarget is what init writes. system and language are those of a lock.
type initTarget struct {
	kind                     initKind
	folder, system, language string
}

// systemFile returns the name of the target's system file, unless the target is a lock.
func (t initTarget) systemFile() string {
	if t.kind == initCompose {
		return composeSystemFile
	}
	return "store.yaml"
}

// existsIn reports whether a folder already has the target's lock or system file.
func (t initTarget) existsIn(folder string) bool {
	tested := t.systemFile()
	if t.kind == initLock {
		lock, err := client.New(t.system, t.language)
		if err != nil {
			return false
		}
		tested = lock.Lock
	}
	return !missing(filepath.Join(folder, tested))
}

// ciFiles describes a suite and the GitHub workflow that runs it. The templates read its exported fields.
type ciFiles struct {
	Name string
	// System is the name of a built-in system, or of a system file in the suite's folder.
	System string
	// Client is the command of a lock, and Build are the commands that prepare it.
	Client string
	Build  []string
	// Example is set for the store that init has just written, whose options are known.
	Example bool
	// Partition is the variant of the fault that the system's nodes allow.
	Partition string
	// Folder is that of the suite, relative to the repository.
	Folder string
	// Args are the arguments with which the workflow runs faultline.
	Args string

	suite, workflow string // paths
}

// writeCI writes a suite and a workflow. It first writes the lock, the store or the system file that they test,
// unless the user has that already.
func (t initTarget) writeCI(env *Env, writeTarget func() error) error {
	files, err := placeCI(t.folder)
	if err != nil {
		return err
	}
	tested := t.systemFile()
	if t.kind == initLock {
		lock, err := client.New(t.system, t.language)
		if err != nil {
			return exit.Usagef("%w", err)
		}
		tested, files.Client, files.Build = lock.Lock, lock.Command, lock.Build
	}
	isNew := missing(filepath.Join(t.folder, tested))
	if isNew {
		err = writeTarget()
	}
	if err != nil {
		return err
	}
	if t.kind == initLock {
		files.System = t.system
		return files.writeSuite(env, "lock.yaml.tmpl")
	}
	files.System, files.Example = tested, isNew && t.kind == initStore
	files.Partition = partitionFor(env.Lab, filepath.Join(t.folder, tested))
	return files.writeSuite(env, "store.yaml.tmpl")
}

// writeSuiteWorkflow writes a workflow that runs an included suite, into the repository of a folder.
func writeSuiteWorkflow(env *Env, folder, suite string) error {
	if !slices.Contains(suites.ForUsers(), suite) {
		return exit.Usagef("--suite %q: expected one of %s", suite, strings.Join(suites.ForUsers(), ", "))
	}
	absolute, err := filepath.Abs(folder)
	if err != nil {
		return err
	}
	files := ciFiles{Name: suite, Args: "suite " + suite, workflow: workflowPath(repositoryOf(absolute), suite)}
	if !missing(files.workflow) {
		return exit.Usagef("%s exists already; remove it to get a new one", files.workflow)
	}
	return files.write(env, map[string]string{})
}

func workflowPath(repository, name string) string {
	return filepath.Join(repository, ".github", "workflows", "faultline-"+name+".yml")
}

// partitionFor returns a partition that fits a system file. A single node can be cut off only from the clients.
func partitionFor(lab faultline.Lab, systemFile string) string {
	test, err := lab.Resolve(faultline.Test{System: systemFile, Nemesis: "none"})
	if err == nil && test.Nodes == 1 {
		return "partition:clients"
	}
	return "partition"
}

// placeCI chooses the paths of the two files, and refuses to overwrite them.
func placeCI(folder string) (ciFiles, error) {
	absolute, err := filepath.Abs(folder)
	if err != nil {
		return ciFiles{}, err
	}
	repository := repositoryOf(absolute)
	inside, err := filepath.Rel(repository, absolute)
	if err != nil {
		return ciFiles{}, err
	}
	up, err := filepath.Rel(absolute, repository)
	if err != nil {
		return ciFiles{}, err
	}
	name := unsafeInName.ReplaceAllString(filepath.Base(absolute), "-")
	files := ciFiles{
		Name: name, Folder: filepath.ToSlash(inside), suite: filepath.Join(folder, ownSuiteFile),
		workflow: workflowPath(filepath.Join(folder, up), name),
	}
	for _, path := range []string{files.suite, files.workflow} {
		if !missing(path) {
			return ciFiles{}, exit.Usagef("%s exists already; remove it to get a new one", path)
		}
	}
	return files, nil
}

// repositoryOf returns the root of the Git repository that contains a folder, since GitHub looks for workflows
// only there. A folder outside any repository is taken as the root of a future one.
func repositoryOf(folder string) string {
	for dir := folder; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if !missing(filepath.Join(dir, ".git")) {
			return dir
		}
	}
	return folder
}

func (f ciFiles) writeSuite(env *Env, template string) error {
	f.Args = shell.Join("suite", f.Folder+"/"+ownSuiteFile)
	if err := f.write(env, map[string]string{f.suite: template}); err != nil {
		return err
	}
	fmt.Fprintln(env.Stdout, "Try the suite with: faultline suite "+shell.Quote(f.suite))
	return nil
}

// write writes the workflow, and the other files for whose paths there are templates.
func (f ciFiles) write(env *Env, templates map[string]string) error {
	templates[f.workflow] = "workflow.yml.tmpl"
	// Go's quoted strings are also strings of YAML.
	functions := template.FuncMap{"quote": strconv.Quote, "repository": build.Repository}
	all, err := template.New("").Funcs(functions).ParseFS(ciTemplates, "templates/*")
	if err != nil {
		return err
	}
	fmt.Fprintln(env.Stdout)
	texts := map[string][]byte{}
	for path, name := range templates {
		var text bytes.Buffer
		err = all.ExecuteTemplate(&text, name, f)
		if err != nil {
			return err
		}
		texts[path] = text.Bytes()
	}
	err = writeFiles(env, "", texts)
	if err != nil {
		return err
	}
	advice := "\nThe workflow runs at each push."
	if build.Repository() == "" {
		advice += " In it, replace OWNER by the owner of your copy of faultline."
	}
	fmt.Fprintln(env.Stdout, advice)
	return nil
}

// composeSystemFile is the name of the system file that `init --compose` writes.
const composeSystemFile = "faultline.yaml"

var unsafeInName = regexp.MustCompile(`[^A-Za-z0-9_.-]+`)
