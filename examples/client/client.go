// Package client contains what `faultline init --client` writes: a lock for each system and
// language, applications with their own operations, and the helpers that speak faultline's client protocol.
package client

import (
	"bytes"
	"embed"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients/helpers"
)

//go:embed */my_lock.py */requirements.txt */MyLock.java */pom.xml */main.go */my_lock.mjs */package.json
//go:embed operations/*.py operations/*.java operations/*.mjs custom/*.py custom/*.java custom/*.mjs
var files embed.FS

// Example is a program with everything that it needs to run.
type Example struct {
	// Files are the contents by path. Lock is the path of the file to edit.
	Files map[string][]byte
	Lock  string
	// Needs lists the programs that must be installed.
	Needs []string
	// Build are shell commands that prepare the folder. Then Command starts the client.
	Build   []string
	Command string
}

// New returns the example for a system (redis, zookeeper, etcd or postgres) and a language (python,
// java, go or node). Those for postgres are only in python and node.
func New(system, language string) (Example, error) {
	if !slices.Contains([]string{"redis", "zookeeper", "etcd", "postgres"}, system) {
		return Example{}, fmt.Errorf("--client: no example for %q; expected redis, zookeeper, etcd or postgres", system)
	}
	if system == "postgres" && language != "python" && language != "node" {
		return Example{}, fmt.Errorf("--language: no example for postgres in %q; expected python or node", language)
	}
	names := map[string]string{"python": "my_lock.py", "java": "MyLock.java", "go": "main.go", "node": "my_lock.mjs"}
	return assemble(language, path.Join(system, names[language]), "mylock", system)
}

// NewOperations returns an application with its own operations, for a system (redis, postgres or redis+postgres) and
// a language (python, java, go or node). Those with postgres are only in python.
func NewOperations(system, language string) (Example, error) {
	switch {
	case system == "redis":
		names := map[string]string{
			"python": "vouchers.py", "java": "Vouchers.java",
			"go": "main.go", "node": "vouchers.mjs",
		}
		return assemble(language, path.Join("operations", names[language]), "myapp", "redis")
	case system != "postgres" && system != "redis+postgres":
		return Example{}, fmt.Errorf("--client: no example with operations for %q; "+
			"expected redis, postgres or redis+postgres",
			system)
	case language != "python":
		return Example{}, fmt.Errorf("--language: no example for %s in %q; expected python", system, language)
	case system == "postgres":
		return assemble(language, "operations/vouchers_sql.py", "myapp", system)
	}
	return assemble(language, "operations/shop.py", "myapp", "redis", "postgres")
}

// NewQueue returns a correct job queue on PostgreSQL, in Python.
func NewQueue() (Example, error) {
	return assemble("python", "operations/jobs.py", "myapp", "postgres")
}

// NewCustom returns a program with its own workload for the bundled Raft store. It needs no library.
func NewCustom(language string) (Example, error) {
	names := map[string]string{"python": "tickets.py", "java": "Tickets.java", "go": "main.go", "node": "tickets.mjs"}
	x, err := assemble(language, path.Join("custom", names[language]), "myworkload")
	switch language {
	case "python":
		x.Build, x.Command = nil, "python3 "+x.Lock
	case "java":
		x.Needs, x.Build = []string{"javac"}, []string{"javac -d classes *.java"}
		x.Command = strings.Replace(x.Command, ":lib/*", "", 1)
	case "go":
		x.Build = []string{"go build"}
	case "node":
		x.Needs, x.Build = []string{"node"}, nil
	}
	return x, err
}

// assemble returns a program with its helper, and with the libraries that the locks for some systems use. module is
// its name in Go.
func assemble(language, program, module string, systems ...string) (Example, error) {
	x := Example{Files: map[string][]byte{}, Lock: path.Base(program)}
	var helper, libraries string
	switch language {
	case "python":
		x.Needs, x.Command = []string{"python3"}, ".venv/bin/python "+x.Lock
		x.Build = []string{"python3 -m venv .venv", ".venv/bin/pip install -q -r requirements.txt"}
		helper, libraries = "faultline.py", "requirements.txt"
	case "java":
		x.Needs = []string{"javac", "mvn"}
		x.Command = "java -XX:TieredStopAtLevel=1 -cp classes:lib/* " + strings.TrimSuffix(x.Lock, ".java")
		x.Build = []string{"mvn -q", "javac -cp 'lib/*' -d classes *.java"}
		helper, libraries = "Faultline.java", "pom.xml"
	case "go":
		x.Needs, x.Command = []string{"go"}, "./"+module
		x.Build = []string{"go mod tidy", "go build"}
		x.Files["go.mod"] = []byte("module " + module + "\n\ngo 1.27.0\n")
		if len(systems) > 0 {
			x.Files["go.mod"] = fmt.Appendf(x.Files["go.mod"], "\nrequire %s\n", driver(systems[0]))
		}
		helper = "faultline/faultline.go"
	case "node":
		x.Needs, x.Command = []string{"node", "npm"}, "node "+x.Lock
		x.Build = []string{"npm install --no-audit --no-fund"}
		helper, libraries = "faultline.mjs", "package.json"
	default:
		return Example{}, fmt.Errorf("--language: no example in %q; expected python, java, go or node", language)
	}
	var err error
	if x.Files[helper], err = helpers.Source(language); err != nil {
		return Example{}, err
	}
	for _, system := range systems {
		if libraries == "" {
			break
		}
		listed, err := files.ReadFile(path.Join(system, libraries))
		if err != nil {
			return Example{}, err
		}
		x.Files[libraries] = append(x.Files[libraries], listed...)
	}
	source, err := files.ReadFile(program)
	source = bytes.ReplaceAll(source, []byte("../faultline.mjs"), []byte("./faultline.mjs"))
	const imported = "github.com/faultline-dev/faultline/clients/helpers/go/"
	x.Files[x.Lock] = bytes.ReplaceAll(source, []byte(imported), []byte(module+"/"))
	return x, err
}

// driver returns the Go module that the system's example uses, with its version.
func driver(system string) string {
	switch system {
	case "redis":
		return "github.com/redis/go-redis/v9 v9.24.1"
	case "zookeeper":
		return "github.com/go-zookeeper/zk v1.0.4"
	}
	return "go.etcd.io/etcd/client/v3 v3.7.5"
}
