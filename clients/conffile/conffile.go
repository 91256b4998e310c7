// Package conffile reads the configuration files of an operator's servers. It knows no server's syntax: each system
// turns the files into Lines, and says in a Deployment what has become of them.
package conffile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/charset"
)

// A File is one of the operator's files.
type File struct {
	Path string
	// Node is the number of the only node that gets the file, or 0 if all do.
	Node int
	// Text has Unix line ends. Only the servers may get it as it is.
	Text string
	// Name is the one by which other files may refer to it: that of its Path, or its key in a ConfigMap.
	Name string
	// Origins has the place of each row if the text is not the whole file at Path, and is nil otherwise.
	Origins Lines
	// Saved says how the file's bytes differ from Text, as in "UTF-16". It is "" if they do not.
	Saved string
	// IsReadOnly is set for a file that a pod mounts from a ConfigMap or a Secret. IsKept is set if a new pod finds the file
	// as the old one has left it.
	IsReadOnly, IsKept bool
}

// WindowsLineEnds is the value of File.Saved that most servers accept.
const WindowsLineEnds = "CRLF line ends"

// Origin returns the place of a row, of which the first is 1.
func (f File) Origin(row int) Line {
	if row <= len(f.Origins) {
		return f.Origins[row-1]
	}
	return Line{Path: f.Path, Node: f.Node, Number: row}
}

// Has reports whether a line comes from this file.
func (f File) Has(l Line) bool {
	return f.Origins == nil && f.Path == l.Path || slices.ContainsFunc(f.Origins, func(own Line) bool { return own.Place() == l.Place() })
}

// Join returns one file with the rows of several. A single file stays as it is.
func Join(files ...File) File {
	if len(files) == 1 {
		return files[0]
	}
	joined := File{Path: files[0].Path, Node: files[0].Node, Name: files[0].Name}
	var text strings.Builder
	for _, f := range files {
		row := 0
		for line := range strings.Lines(f.Text) {
			row++
			text.WriteString(strings.TrimSuffix(line, "\n") + "\n")
			joined.Origins = append(joined.Origins, f.Origin(row))
		}
	}
	joined.Text = text.String()
	return joined
}

// WithLine returns the file with one more row, which comes from the place `at`.
func (f File) WithLine(text string, at Line) File {
	return Join(f, File{Text: text + "\n", Origins: Lines{at}})
}

// String returns the file as --config names it.
func (f File) String() string {
	if f.Node == 0 {
		return f.Path
	}
	return fmt.Sprintf("n%d=%s", f.Node, f.Path)
}

var forOneNode = regexp.MustCompile(`^n([1-9])=(.+)$`)

// Named returns the files in a value of --config, such as "redis.conf,n2=replica.conf", without their texts.
func Named(list string) (all []File) {
	for entry := range strings.SplitSeq(list, ",") {
		f := File{Path: entry}
		if match := forOneNode.FindStringSubmatch(entry); match != nil {
			f.Node, _ = strconv.Atoi(match[1])
			f.Path = match[2]
		}
		if f.Name = filepath.Base(f.Path); entry != "" {
			all = append(all, f)
		}
	}
	return all
}

// Paths returns the paths in a value of --config.
func Paths(list string) (paths []string) {
	for _, f := range Named(list) {
		paths = append(paths, f.Path)
	}
	return paths
}

// ReadAll reads the files in a value of --config.
func ReadAll(list string) ([]File, error) {
	all := Named(list)
	for i, f := range all {
		text, saved, err := read(f.Path)
		if pathError, ok := errors.AsType[*os.PathError](err); ok {
			err = pathError.Err
		}
		if err != nil {
			return nil, fmt.Errorf("--config %s: %w", f, err)
		}
		all[i].Text, all[i].Saved = text, saved
	}
	return all, nil
}

// SizeMax is about ten times the size of the redis.conf that Redis ships.
const SizeMax = 1 << 20

func read(path string) (_, saved string, _ error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", "", err
	}
	if !info.Mode().IsRegular() { // each run reads it again, which a pipe does not allow
		return "", "", errors.New("expected a regular file")
	}
	f, err := os.Open(path)
	if err != nil {
		return "", "", err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, SizeMax+1))
	if err != nil {
		return "", "", err
	}
	text, err := charset.Decode(content)
	if len(content) > SizeMax || bytes.ContainsRune(text, 0) {
		return "", "", errors.New("expected a text file of at most 1 MiB")
	}
	if err != nil {
		return "", "", err
	}
	switch {
	case bytes.ContainsRune(content, 0):
		saved = "the encoding UTF-16"
	case !bytes.Equal(text, content):
		saved = "a byte order mark"
	case bytes.Count(text, []byte("\r")) > bytes.Count(text, []byte("\r\n")):
		saved = "CR line ends"
	case bytes.ContainsRune(text, '\r'):
		saved = WindowsLineEnds
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text)), saved, nil
}
