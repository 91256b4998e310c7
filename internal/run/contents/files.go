package contents

import (
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
)

// Every hunt reads its subject before it begins. These limits keep that to seconds if the folder of a program is
// far too large, such as a home folder.
const (
	filesMax = 100_000
	bytesMax = 1 << 30
)

// A reader makes the digests of files. Each entry of a folder is a part, so that a message can name it.
type reader struct {
	// lines has, for each part, a line with the digest of each of its files, and times one with its modification time.
	lines, times map[string][]string
	// unread has the parts with a file that could not be read.
	unread map[string]bool
	// seen has the real paths of the files and folders that need no further visit.
	seen         map[string]bool
	files, bytes int64
	newest       string
	modified     time.Time
}

func newReader(results []string) *reader {
	r := &reader{lines: map[string][]string{}, times: map[string][]string{}, unread: map[string]bool{}, seen: map[string]bool{}}
	for _, path := range results {
		if path != "" && realPath(path) != realPath(".") {
			r.seen[realPath(path)] = true
		}
	}
	return r
}

func realPath(path string) string {
	path, _ = filepath.Abs(path) // without a working folder, no file can be read either
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	return path
}

// digests returns a fast digest of the lines of each part.
func (r *reader) digests(parts map[string][]string) Digests {
	all := Digests{}
	for part, lines := range parts {
		all[part] = fmt.Sprintf("%.12x", sha256.Sum256([]byte(strings.Join(lines, "\n"))))
	}
	for part := range r.unread {
		all[part] = ""
	}
	return all
}

// command reads the programs and files that a command names, and the folder in which it runs.
func (r *reader) command(text, dir string) {
	all := words(text)
	if len(all) > 0 {
		r.program(all[0], dir)
	}
	r.mentioned(text, dir, true)
	r.folder(dir)
}

// words splits a command or a file at all that can surround a path.
func words(text string) []string {
	return strings.FieldsFunc(text, func(c rune) bool {
		return unicode.IsSpace(c) || strings.ContainsRune(`"'=:,;&|<>()[]{}`, c)
	})
}

// program reads an executable, which may be an installed one.
func (r *reader) program(name, dir string) {
	if strings.Contains(name, "/") {
		r.named(name, dir)
	} else if path, err := exec.LookPath(name); err == nil {
		r.visit("the program "+name, path, false)
	}
}

// mentioned reads the files and folders that a text names. Outside of dir, it also reads the folder of a script, from
// which that can import others. The absolute paths of folders count only if the text is about this machine.
func (r *reader) mentioned(text, dir string, local bool) {
	for _, word := range words(text) {
		path := within(dir, word)
		info, err := os.Stat(path)
		near := local || !filepath.IsAbs(word)
		switch {
		case err != nil:
		case info.IsDir() && near && !filepath.IsLocal(word):
			r.folder(path)
		case info.Mode().IsRegular():
			r.named(word, dir)
			if near && !filepath.IsLocal(word) && importsNeighbours(word) {
				r.folder(filepath.Dir(path))
			}
		}
	}
}

func importsNeighbours(name string) bool {
	return slices.Contains([]string{".py", ".js", ".mjs", ".cjs", ".ts", ".rb", ".php", ".go", ".java"}, filepath.Ext(name))
}

func within(dir, name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(dir, name)
}

// named reads a file, whatever its name is. It ignores a name that is no file.
func (r *reader) named(name, dir string) {
	path := within(dir, name)
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
		r.visit("the file "+filepath.Clean(path), path, false)
	}
}

// folder reads all in a folder that can be a part of a program.
func (r *reader) folder(dir string) {
	r.seen[realPath(dir)] = true
	entries, err := os.ReadDir(dir)
	if err != nil {
		r.unread["the folder "+dir] = true
	}
	for _, e := range entries {
		path, kind := filepath.Join(dir, e.Name()), "the file "
		if e.IsDir() {
			kind = "the folder "
		}
		if !isOutput(e.Name()) {
			r.visit(kind+path, path, isLibraries(e.Name()))
		}
	}
}

// visit adds a file or a folder to a part. Installed libraries are too large to read, so only the names and sizes of
// their files count.
func (r *reader) visit(part, path string, libraries bool) {
	if r.files++; r.files > filesMax || r.bytes > bytesMax {
		r.unread["a folder that is too large to read"] = true
		return
	}
	info, err := os.Stat(path)
	if err != nil { // a link without a target
		return
	}
	if !libraries || info.IsDir() {
		target := realPath(path)
		if r.seen[target] {
			return
		}
		r.seen[target] = true
	}
	if info.IsDir() {
		r.visitEntries(part, path, libraries)
	} else if info.Mode().IsRegular() && info.Size() > 0 { // the shell has emptied the file that gets this hunt's output
		r.add(part, path, info, libraries)
	}
}

func (r *reader) visitEntries(part, dir string, libraries bool) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		r.unread[part] = true
	}
	if slices.ContainsFunc(entries, marksResults) {
		return
	}
	for _, e := range entries {
		if !isOutput(e.Name()) {
			r.visit(part, filepath.Join(dir, e.Name()), libraries || isLibraries(e.Name()))
		}
	}
}

func (r *reader) add(part, path string, info fs.FileInfo, onlySize bool) {
	digest := ""
	if !onlySize {
		if r.bytes += info.Size(); r.bytes <= bytesMax {
			digest = digestOf(path)
		}
		if digest == "" {
			r.unread[part] = true
		}
	}
	r.lines[part] = append(r.lines[part], fmt.Sprintf("%q %d %s", path, info.Size(), digest))
	r.times[part] = append(r.times[part], fmt.Sprintf("%q %d", path, info.ModTime().UnixNano()))
	if info.ModTime().After(r.modified) {
		r.newest, r.modified = path, info.ModTime()
	}
}

// digestOf returns the digest of a file, or "" if it cannot be read.
func digestOf(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	hash := sha256.New()
	if _, err := io.Copy(hash, io.LimitReader(file, bytesMax)); err != nil {
		return ""
	}
	return fmt.Sprintf("%.12x", hash.Sum(nil))
}

// executable returns the digest of this process's program, which is large and cannot change.
var executable = sync.OnceValue(func() string { //nolint:gochecknoglobals // a constant
	path, _ := os.Executable() // without a path there is no digest
	return digestOf(path)
})

// isOutput reports whether a file or a folder has results, notes or caches, which change while a program stays the same.
func isOutput(name string) bool {
	patterns := []string{
		"*.log", "*.out", "*.err", "*.txt", "*.md", "*.html", "*.swp", "*~", "*junit*.xml", "known*.yaml",
		"runs", "__pycache__", ".git", ".hg", ".idea", ".vscode", ".gradle", ".*cache", ".DS_Store",
	}
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := filepath.Match(pattern, name) // the patterns are valid
		return matches
	}) && !strings.HasPrefix(name, "requirements") && name != "a.out"
}

func isLibraries(name string) bool { return name == "node_modules" || name == "site-packages" }

// marksResults reports whether an entry shows that its folder is that of a hunt, a suite or a run.
func marksResults(e fs.DirEntry) bool {
	name := e.Name()
	return name == "hunt.jsonl" || name == "suite.jsonl" || strings.HasPrefix(name, "history.jsonl")
}
