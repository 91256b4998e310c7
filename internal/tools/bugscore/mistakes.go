package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// mistake is a patch that adds a realistic bug to a bundled store. Mistakes were written without
// knowledge of the simulator, so they are a fairer test of it than the planted bugs.
type mistake struct {
	Name string `yaml:"name"`
	edit `yaml:",inline"`
	// Edits is used instead of File, Old and New if the mistake changes several places.
	Edits []edit `yaml:"edits"`
	Wrong string `yaml:"wrong"`
	// Events is a sequence of events after which a client gets a wrong answer.
	Events string `yaml:"events"`
}

// edit replaces a text that occurs exactly once in the file.
type edit struct {
	File string `yaml:"file"`
	Old  string `yaml:"old"`
	New  string `yaml:"new"`
}

const (
	// mistakesDir contains the YAML files that list the mistakes (bugs applied as patches).
	mistakesDir = "internal/tools/bugscore/mistakes"
	// mistakeSeeds is the number of seeds within which a mistake must be found.
	mistakeSeeds = 2000
	// mistakeShare is the minimum share of mistakes that must be found.
	mistakeShare = 0.9
	// mistakeTime is the timeout for building the program with a mistake and running all seeds.
	mistakeTime = 30 * time.Minute
)

// readMistakes reads a catalogue.
func readMistakes(path string) (all []mistake, err error) {
	b, err := os.ReadFile(path)
	if err == nil {
		err = yaml.Unmarshal(b, &all)
	}
	for i, m := range all {
		if m.Edits == nil {
			all[i].Edits = []edit{m.edit}
		}
	}
	return all, err
}

// system returns the store in which to search for the mistake.
func (m mistake) system() string {
	if strings.Contains(m.Edits[0].File, "paxos") {
		return "paxos"
	}
	return "raft"
}

// apply writes patched copies of the source files under root to dir. It returns the path of an
// overlay file for `go build -overlay`.
func (m mistake) apply(root, dir string) (string, error) {
	changed := map[string]string{}
	for i, e := range m.Edits {
		path, err := filepath.Abs(filepath.Join(root, e.File))
		if err != nil {
			return "", err
		}
		from := path
		if changed[path] != "" {
			from = changed[path]
		}
		text, err := os.ReadFile(from)
		if err != nil {
			return "", err
		}
		if n := strings.Count(string(text), e.Old); n != 1 {
			return "", fmt.Errorf("%s: the text to replace occurs %d times in %s; expected once", m.Name, n, e.File)
		}
		changed[path] = filepath.Join(dir, fmt.Sprintf("%d.go", i))
		if err = os.WriteFile(changed[path], []byte(strings.Replace(string(text), e.Old, e.New, 1)), 0o600); err != nil {
			return "", err
		}
	}
	list, err := json.Marshal(map[string]any{"Replace": changed})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(dir, "overlay.json")
	return overlay, os.WriteFile(overlay, list, 0o600)
}

// find builds the program with the mistake and runs simulations until one is invalid.
func (m mistake) find() (s score, err error) {
	dir, err := os.MkdirTemp("", "mistake-")
	if err != nil {
		return s, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	overlay, err := m.apply(".", dir)
	if err != nil {
		return s, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), mistakeTime)
	defer cancel()
	binary := filepath.Join(dir, "sweep")
	build := exec.CommandContext(ctx, "go", "build", "-ldflags=-s -w", "-overlay", overlay, "-o", binary, "./internal/tools/bugscore/sweep")
	if text, err := build.CombinedOutput(); err != nil {
		return s, fmt.Errorf("%s cannot be built: %w\n%s", m.Name, err, text)
	}
	search := exec.CommandContext(ctx, binary, "-system", m.system(), "-last", strconv.Itoa(mistakeSeeds), "-runs", dir)
	search.Stderr = os.Stderr
	start := time.Now()
	out, err := search.Output()
	if err != nil {
		return s, fmt.Errorf("%s: %w", m.Name, err)
	}
	s.wall = time.Since(start)
	if words := strings.Fields(string(out)); len(words) > 0 {
		s.found, s.anomalies = true, words[1:]
		s.seeds, err = strconv.Atoi(words[0])
	}
	return s, err
}

// findMistakes searches for every mistake of every catalogue, and writes the results to
// docs/bugs.md.
func findMistakes(w io.Writer, o options) error {
	files, err := filepath.Glob(filepath.Join(mistakesDir, "*.yaml"))
	if err != nil {
		return err
	}
	var page strings.Builder
	var missed []error
	for _, path := range files {
		all, err := readMistakes(path)
		if err != nil {
			return err
		}
		catalogue := strings.TrimSuffix(filepath.Base(path), ".yaml")
		var rows strings.Builder
		found, tried := 0, 0
		for _, m := range all {
			if !strings.Contains(catalogue+"/"+m.Name, o.only) {
				continue
			}
			s, err := m.find()
			if err != nil {
				return err
			}
			tried++
			result := "–"
			if s.found {
				found++
				result = fmt.Sprintf("%d: %s", s.seeds, strings.Join(s.anomalies, ", "))
			}
			fmt.Fprintf(w, "%-45s %8v  %s\n", m.Name, s.wall.Round(time.Millisecond), result)
			fmt.Fprintf(&rows, "| `%s` | %s | %s |\n", m.Name, m.Wrong, result)
		}
		if tried == 0 {
			continue
		}
		fmt.Fprintf(w, "%s catalogue: %d of %d mistakes found\n", catalogue, found, tried)
		fmt.Fprintf(&page, "\n### %s catalogue: %d of %d found\n\n| mistake | what is wrong | runs until it was found, and the anomalies |\n|---|---|---|\n%s",
			strings.ToUpper(catalogue[:1])+catalogue[1:], found, tried, rows.String())
		if float64(found) < mistakeShare*float64(tried) {
			missed = append(missed, fmt.Errorf("%s catalogue: only %d of %d mistakes were found", catalogue, found, tried))
		}
	}
	if o.page != "" && o.only == "" {
		if err := writeMistakes(o.page, page.String()); err != nil {
			return err
		}
	}
	return errors.Join(missed...)
}
