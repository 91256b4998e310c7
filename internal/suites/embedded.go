package suites

import (
	"bytes"
	"embed"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/rundir"
)

//go:embed *.yaml known-results/*.yaml
var embedded embed.FS

// ForUsers returns the bundled suites that test or compare systems. The others test faultline itself.
func ForUsers() []string {
	return []string{"core", "zookeeper", "redis", "etcd", "raft", "models", "locks", "caches"}
}

// Names returns the names of the bundled suites and groups of suites, beginning with those for users.
func Names() []string {
	entries, _ := embedded.ReadDir(".") // the embedded folder always exists
	names := ForUsers()
	for _, e := range entries {
		if name := strings.TrimSuffix(e.Name(), ".yaml"); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// Describe returns the description of a bundled suite or group of suites.
func Describe(name string) string {
	if name == "known-results" {
		return "One suite for each system, with the anomalies that others have published. Faultline must find them."
	}
	s, _ := Open(name) // a file of the same name may be invalid; `faultline suite` then says why
	return s.Description
}

// Expand replaces each group name, such as known-results, with the bundled suites in that group. An
// existing file takes precedence over a group of the same name.
func Expand(names []string) []string {
	var all []string
	for _, name := range names {
		group, _ := fs.Glob(embedded, name+"/*.yaml") // an invalid pattern names no group
		if file, err := os.Stat(name); len(group) == 0 || !slices.Contains(Names(), name) || err == nil && !file.IsDir() {
			all = append(all, name)
			continue
		}
		for _, file := range group {
			all = append(all, strings.TrimSuffix(file, ".yaml"))
		}
	}
	return all
}

// Open reads a suite from a file. path may also be the name of a bundled suite.
func Open(path string) (Suite, error) {
	f, err := openText(path)
	if err != nil {
		if b, e := embedded.ReadFile(path + ".yaml"); e == nil {
			return Read(bytes.NewReader(b), path+".yaml")
		}
		if near := options.Nearest(path, Names()); near != "" {
			return Suite{}, fmt.Errorf("%w; did you mean %s? Expected a file, or one of the bundled suites: %s",
				err, near, strings.Join(Names(), ", "))
		}
		return Suite{}, fmt.Errorf("%w; expected a file, or one of the bundled suites: %s", err, strings.Join(Names(), ", "))
	}
	defer f.Close()
	return Read(f, path)
}

// openText opens a file unless it is a program. A fresh build of etcd has the same name as etcd's suite.
func openText(path string) (*os.File, error) {
	f, err := rundir.OpenFile(path)
	if err != nil {
		return nil, err
	}
	// The header of an executable has four zero bytes in a row, which text has in no encoding.
	var header [64]byte
	n, _ := f.ReadAt(header[:], 0) // Read reports errors
	if bytes.Contains(header[:n], make([]byte, 4)) {
		_ = f.Close()
		return nil, fmt.Errorf("%s is not a text file (to test a build of a server, name it with --binary)", path)
	}
	return f, nil
}
