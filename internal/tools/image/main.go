// Image writes the container image of a release as a tar file. GoReleaser's own ways to build an image need a
// container engine or a registry, but `make dist` must work with only Go.
package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// binaryPrefix is followed by the architecture in the name of each binary.
const binaryPrefix = "faultline-linux-"

func main() {
	version := flag.String("version", "dev", "version of the release")
	date := flag.Int64("date", 0, "time of the commit, in seconds since 1970")
	folder := flag.String("binaries", "bin", "folder with the files "+binaryPrefix+"ARCH")
	output := flag.String("o", "image.tar", "file to write")
	flag.Parse()
	r := &release{version: *version, date: time.Unix(*date, 0).UTC()}
	if err := r.writeImage(*folder, *output); err != nil {
		fmt.Fprintln(os.Stderr, "image:", err)
		os.Exit(1) //nolint:forbidigo // this is main
	}
}

type release struct {
	version string
	// date is the modification time of all files, so that the same commit gives the same image.
	date time.Time
}

// file is an entry of an archive. A name that ends with a slash is a folder.
type file struct {
	name string
	mode int64
	data []byte
}

// writeImage writes an image with one architecture for each binary in the folder.
func (r *release) writeImage(folder, output string) error {
	paths, err := filepath.Glob(filepath.Join(folder, binaryPrefix+"*"))
	if err != nil {
		return err
	}
	if len(paths) == 0 {
		return fmt.Errorf("%s has no file %sARCH", folder, binaryPrefix)
	}
	var img image
	for _, name := range paths {
		binary, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		arch := strings.TrimPrefix(filepath.Base(name), binaryPrefix)
		if err := img.add(r, arch, binary); err != nil {
			return err
		}
	}
	packed, err := img.pack(r)
	if err != nil {
		return err
	}
	return os.WriteFile(output, packed, 0o644)
}

// archive returns a tar file with the given files, sorted by name.
func (r *release) archive(files []file) ([]byte, error) {
	files = slices.SortedFunc(slices.Values(files), func(a, b file) int { return strings.Compare(a.name, b.name) })
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, f := range files {
		h := &tar.Header{Name: f.name, Mode: f.mode, Size: int64(len(f.data)), ModTime: r.date, Format: tar.FormatUSTAR}
		if err := w.WriteHeader(h); err != nil {
			return nil, err
		}
		if _, err := w.Write(f.data); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return b.Bytes(), err
}

func compress(data []byte) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write(data) // writes to a bytes.Buffer cannot fail
	_ = w.Close()
	return b.Bytes()
}
