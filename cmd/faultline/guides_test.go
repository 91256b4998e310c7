package main

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline/all"
	"github.com/faultline-dev/faultline/cmd/faultline/command"
	"github.com/faultline-dev/faultline/internal/run/spec"
)

const repository = "../.."

// documented is a command in a page. CONTRIBUTING.md says how a page marks its commands.
type documented struct {
	command string
	// mark is what the comment above the command's block says about it: "exit 1", "skip" or "interrupt".
	mark string
	// shown is the output that the page shows for it.
	shown []string
}

const (
	skipMark      = "skip"
	interruptMark = "interrupt"
)

var (
	marksComment = regexp.MustCompile(`^<!-- test: (.*) -->$`)
	validMark    = regexp.MustCompile(`^(exit \d+|` + skipMark + `|` + interruptMark + `)$`)
	ownCommand   = regexp.MustCompile(`^(\$ )?(bin/)?faultline [a-z]`)
)

func (d documented) isRun() bool { return d.mark != skipMark }

// exitCode returns the code that the mark names, or 0.
func (d documented) exitCode() int {
	code, _ := strconv.Atoi(strings.TrimPrefix(d.mark, "exit "))
	return code
}

// guides returns the README and the written pages, relative to the repository.
func guides(t *testing.T) []string {
	t.Helper()
	pages := []string{"README.md"}
	for _, folder := range []string{"docs", "docs/reference", "docs/design"} {
		found, err := fs.Glob(os.DirFS(repository), folder+"/*.md")
		if err != nil || len(found) == 0 {
			t.Fatalf("%s has no pages: %v", folder, err)
		}
		pages = append(pages, found...)
	}
	return pages
}

// commandsIn returns the commands of a page. It fails for a command of faultline in any other kind of
// block, which no test would see.
func commandsIn(t *testing.T, page string) (found []documented) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(repository, page))
	if err != nil {
		t.Fatal(err)
	}
	var fence string
	var marks []string
	var block []documented
	for line := range strings.Lines(strings.ReplaceAll(string(text), "\\\n", " ")) {
		line = strings.TrimRight(line, "\n")
		trimmed := strings.TrimSpace(line)
		command, _, _ := strings.Cut(" "+trimmed, " #")
		command = strings.TrimSpace(command)
		switch {
		case strings.HasPrefix(trimmed, "```") && fence == "":
			fence = trimmed
		case trimmed == "```":
			found = append(found, marked(t, page, block, marks)...)
			fence, marks, block = "", nil, nil
		case fence == "```sh" && command != "":
			block = append(block, documented{command: command})
		case fence == "```text" && len(found) > 0:
			last := &found[len(found)-1]
			last.shown = append(last.shown, line)
		case marksComment.MatchString(trimmed):
			marks = strings.Split(marksComment.FindStringSubmatch(trimmed)[1], ", ")
		case ownCommand.MatchString(trimmed) && fence != "":
			t.Errorf("%s: put this command into a ```sh block: %s", page, trimmed)
		case ownCommand.MatchString(trimmed) && strings.HasPrefix(line, "    "):
			found = append(found, documented{command: command, mark: skipMark})
		}
	}
	return found
}

// marked gives each command of a block its mark. A single mark applies to all of them.
func marked(t *testing.T, page string, block []documented, marks []string) []documented {
	t.Helper()
	if len(marks) == 0 {
		return block
	}
	if len(marks) == 1 {
		marks = slices.Repeat(marks, len(block))
	}
	isWrong := func(mark string) bool { return !validMark.MatchString(mark) }
	if len(marks) != len(block) || slices.ContainsFunc(marks, isWrong) {
		t.Fatalf("%s: the marks %q do not fit the commands %v", page, marks, block)
	}
	for i := range block {
		block[i].mark = marks[i]
	}
	return block
}

// TestDocumentedCommandsAreValid gives each command that CI does not run to the shell's parser, and to
// faultline's own parser and validation.
func TestDocumentedCommandsAreValid(t *testing.T) {
	checked := 0
	for _, page := range guides(t) {
		for _, d := range commandsIn(t, page) {
			if d.isRun() {
				continue
			}
			checked++
			if err := validate(t, d); err != nil {
				t.Errorf("%s: %s\n%v", page, d.command, err)
			}
		}
	}
	if checked == 0 {
		t.Error("found no commands")
	}
	for _, wrong := range []string{"faultline run --opt no-such=1", "faultline check --no-such x", "faultline no-such", "make no-such", "kubectl 'open"} {
		if validate(t, documented{command: wrong}) == nil {
			t.Errorf("%s is accepted", wrong)
		}
	}
}

func validate(t *testing.T, d documented) error {
	t.Helper()
	if err := exec.Command("bash", "-n", "-c", d.command).Run(); err != nil {
		return err
	}
	program, rest, _ := strings.Cut(d.command, " ")
	if program == "make" {
		return exec.Command("make", append([]string{"-n", "-C", repository}, strings.Fields(rest)...)...).Run()
	}
	if filepath.Base(program) != "faultline" {
		return nil
	}
	rest, _, _ = strings.Cut(rest, " > ")
	words, err := exec.Command("bash", "-f", "-c", `printf '%s\0' `+rest).Output()
	if err != nil {
		return err
	}
	cmd, args, err := command.Root().Find(strings.Split(strings.TrimSuffix(string(words), "\x00"), "\x00"))
	if err == nil {
		err = cmd.ParseFlags(args)
	}
	if err == nil {
		err = cmd.ValidateArgs(cmd.Flags().Args())
	}
	if err != nil || cmd.Name() != "run" {
		return err
	}
	return resolve(cmd)
}

// resolve checks the names, options and schedule of a run as the command does before it starts anything.
// It leaves out runs that depend on the reader's own files or StatefulSet.
func resolve(cmd *cobra.Command) error {
	test := spec.Test{Options: map[string]string{}}
	for _, field := range test.Fields() {
		if flag := cmd.Flags().Lookup(field.Name); flag.Changed {
			if err := field.Set(flag.Value.String()); err != nil {
				return err
			}
		}
	}
	opts, err := cmd.Flags().GetStringArray("opt")
	for _, o := range opts {
		name, value, _ := strings.Cut(o, "=")
		test.Options[name] = value
	}
	ownFiles := test.Client != "" || cmd.Flags().Changed("faults") || strings.Contains(test.System, ".y") || test.Plan != "" && test.Plan[0] != '{'
	if err != nil || ownFiles || test.Target != "" {
		return err
	}
	_, err = all.Lab().Resolve(test.WithSeed(test.Seed))
	return err
}
