// Dist builds the files of a release. For each platform, this is an archive with the binary, its
// man pages and shell completions, and a list of its modules (SBOM). Archives for macOS also have
// the binary for Linux, which runs in containers. In addition there is a container image and a file
// with checksums. The same commit and Go version always produce
// identical files.
package main

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"github.com/faultline-dev/faultline/cmd/faultline/command"
	"github.com/faultline-dev/faultline/internal/base/shell"
)

func main() {
	var r release
	flag.StringVar(&r.version, "version", "dev", "version of the release")
	flag.StringVar(&r.ldflags, "ldflags", "", "flags for the linker")
	flag.StringVar(&r.dir, "o", "dist", "folder for the files; its contents are replaced")
	platforms := flag.String("platforms", "linux/amd64,linux/arm64,darwin/amd64,darwin/arm64", "comma-separated platforms")
	flag.Parse()
	if err := r.build(context.Background(), strings.Split(*platforms, ",")); err != nil {
		fmt.Fprintln(os.Stderr, "dist:", err)
		os.Exit(1) //nolint:forbidigo // this is main
	}
}

type release struct {
	version, ldflags, dir string
	// date is the modification time of all files: the time of the commit, from SOURCE_DATE_EPOCH.
	date time.Time
	sums bytes.Buffer
	// binaries are the binaries that were compiled so far, by platform.
	binaries map[string][]byte
}

// file is an entry of an archive. A name that ends with a slash is a folder.
type file struct {
	name string
	mode int64
	data []byte
}

func (r *release) build(ctx context.Context, platforms []string) error {
	seconds, err := strconv.ParseInt(cmp.Or(os.Getenv("SOURCE_DATE_EPOCH"), "0"), 10, 64)
	if err != nil {
		return fmt.Errorf("SOURCE_DATE_EPOCH: %w", err)
	}
	r.date, r.binaries = time.Unix(seconds, 0).UTC(), map[string][]byte{}
	if err := os.RemoveAll(r.dir); err != nil {
		return err
	}
	common, err := r.documents()
	if err != nil {
		return err
	}
	var img image
	for _, platform := range platforms {
		system, arch, _ := strings.Cut(platform, "/")
		name := "faultline_" + r.version + "_" + system + "_" + arch
		programs, err := r.programs(ctx, system, arch)
		if err != nil {
			return err
		}
		binary := programs[0].data
		archive, err := r.archive(name+"/", slices.Concat(programs, common))
		if err != nil {
			return err
		}
		bom, err := r.sbom(binary, platform)
		if err != nil {
			return err
		}
		if err := r.write(name+".tar.gz", compress(archive)); err != nil {
			return err
		}
		if err := r.write(name+".cdx.json", bom); err != nil {
			return err
		}
		if system == "linux" {
			if err := img.add(r, arch, binary); err != nil {
				return err
			}
		}
	}
	packed, err := img.pack(r)
	if err != nil {
		return err
	}
	if err := r.write("faultline_"+r.version+"_image.tar", packed); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(r.dir, "SHA256SUMS"), r.sums.Bytes(), 0o644)
}

// documents returns the files that every archive contains, except the binary.
func (r *release) documents() ([]file, error) {
	var files []file
	for _, name := range []string{"LICENSE", "NOTICE", "README.md", "CHANGELOG.md"} {
		b, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		files = append(files, file{name, 0o644, b})
	}
	root := command.Root()
	for name, generate := range map[string]func(*bytes.Buffer) error{
		"faultline.bash": func(b *bytes.Buffer) error {
			var script strings.Builder
			err := root.GenBashCompletionV2(&script, true)
			b.WriteString(shell.CompleteLists(script.String()))
			return err
		},
		"_faultline":     func(b *bytes.Buffer) error { return root.GenZshCompletion(b) },
		"faultline.fish": func(b *bytes.Buffer) error { return root.GenFishCompletion(b, true) },
	} {
		var b bytes.Buffer
		if err := generate(&b); err != nil {
			return nil, err
		}
		files = append(files, file{"completions/" + name, 0o644, b.Bytes()})
	}
	return r.manual(root, files)
}

// manual adds the man pages of a command and its subcommands to files.
func (r *release) manual(c *cobra.Command, files []file) ([]file, error) {
	var b bytes.Buffer
	c.DisableAutoGenTag = true
	if err := doc.GenMan(c, &doc.GenManHeader{Section: "1", Source: "faultline " + r.version, Date: &r.date}, &b); err != nil {
		return nil, err
	}
	files = append(files, file{"man/" + strings.ReplaceAll(c.CommandPath(), " ", "-") + ".1", 0o644, b.Bytes()})
	for _, sub := range c.Commands() {
		if !sub.IsAvailableCommand() {
			continue
		}
		var err error
		if files, err = r.manual(sub, files); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// programs returns the binaries of a platform's archive, the command first. Other systems than Linux
// also need the binary that runs in containers.
func (r *release) programs(ctx context.Context, system, arch string) ([]file, error) {
	binary, err := r.compile(ctx, system, arch)
	files := []file{{"faultline", 0o755, binary}}
	if err != nil || system == "linux" {
		return files, err
	}
	binary, err = r.compile(ctx, "linux", arch)
	return append(files, file{"faultline-linux-" + arch, 0o755, binary}), err
}

// compile returns the static binary for a platform.
func (r *release) compile(ctx context.Context, system, arch string) ([]byte, error) {
	if binary, ok := r.binaries[system+"/"+arch]; ok {
		return binary, nil
	}
	out := filepath.Join(r.dir, "faultline")
	cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-buildvcs=false", "-ldflags", r.ldflags, "-o", out, "./cmd/faultline")
	cmd.Env = append(os.Environ(), "GOOS="+system, "GOARCH="+arch, "CGO_ENABLED=0")
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("build for %s/%s: %w", system, arch, err)
	}
	binary, err := os.ReadFile(out)
	if err != nil {
		return nil, err
	}
	r.binaries[system+"/"+arch] = binary
	return binary, os.Remove(out)
}

// archive returns a tar file with the given files, sorted by name. The parameter prefix is added to
// each name.
func (r *release) archive(prefix string, files []file) ([]byte, error) {
	files = slices.SortedFunc(slices.Values(files), func(a, b file) int { return strings.Compare(a.name, b.name) })
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, f := range files {
		h := &tar.Header{Name: prefix + f.name, Mode: f.mode, Size: int64(len(f.data)), ModTime: r.date, Format: tar.FormatUSTAR}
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

// write writes a file of the release and records its checksum.
func (r *release) write(name string, data []byte) error {
	if err := os.MkdirAll(r.dir, 0o755); err != nil {
		return err
	}
	fmt.Fprintf(&r.sums, "%x  %s\n", sha256.Sum256(data), name)
	fmt.Fprintf(os.Stdout, "%s/%s: %d kB\n", r.dir, name, len(data)/1000)
	return os.WriteFile(filepath.Join(r.dir, name), data, 0o644)
}
