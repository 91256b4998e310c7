package clientprogram

import (
	"bufio"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/faultline-dev/faultline/clients/wire/source"
)

// codeMax limits a line of code, which may be minified.
const codeMax = 200

// originOf returns the innermost frames with their code. folder is that of the program.
func originOf(frames []frame, folder string) (o source.Origin) {
	if len(frames) > 0 {
		o.Line = frames[0].read(absolute(folder))
	}
	if len(frames) > 1 {
		o.Caller = frames[1].read(absolute(folder))
	}
	return o
}

func (f frame) read(folder string) source.Line {
	if f.Line < 1 { // as in a class without debugging data
		return source.Line{}
	}
	line := source.Line{File: f.File, Number: f.Line}
	path := findSource(f.File, folder)
	if path == "" {
		return line
	}
	if inside, err := filepath.Rel(folder, path); err == nil && filepath.IsLocal(inside) {
		line.File = inside
	}
	line.Code = fmt.Sprintf("%.*s", codeMax, strings.TrimSpace(lineOf(path, f.Line)))
	return line
}

// findSource returns the path of a source file, or "". Java names a file only by its package, and Go
// may name it within its module.
func findSource(name, folder string) string {
	roots := []string{"", "src/main/java", "src/test/java", "src/main/kotlin", "src/test/kotlin"}
	if filepath.Ext(name) == ".go" {
		roots = []string{pathToModule(folder)}
	}
	for _, root := range roots {
		path := name
		if !filepath.IsAbs(name) {
			path = filepath.Join(folder, root, name)
		}
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			return path
		}
	}
	return ""
}

// pathToModule returns the way up from a folder to its go.mod, or "".
func pathToModule(folder string) string {
	up := ""
	for range strings.Count(folder, "/") {
		if _, err := os.Stat(filepath.Join(folder, up, "go.mod")); err == nil {
			return up
		}
		up += "../"
	}
	return ""
}

// lineOf returns a line of a file, or "".
func lineOf(path string, number int) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	for range number {
		if !lines.Scan() {
			return ""
		}
	}
	return lines.Text()
}
