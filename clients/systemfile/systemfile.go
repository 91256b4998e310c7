// Package systemfile defines a system under test with a YAML file. The file describes how to start
// nodes, and how clients access them: with a built-in client, a program, or by HTTP requests. See
// docs/reference/system-files.md.
package systemfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/placeholder"
	"github.com/faultline-dev/faultline/options"
)

// Beside resolves a system name that appears in the given file. Paths are relative to that file: in
// suites/a.yaml, "db.yaml" means suites/db.yaml. Other names, such as "etcd", are returned
// unchanged.
func Beside(file, name string) string {
	if !clients.IsSystemFile(name) || filepath.IsAbs(name) {
		return name
	}
	path := filepath.Join(filepath.Dir(file), name)
	if !clients.IsSystemFile(path) {
		path = "./" + path
	}
	return path
}

// Open reads a system from a file. It starts nothing. The file may use the client of any of the known systems.
func Open(path string, known ...clients.System) (clients.System, error) {
	if i, err := os.Stat(path); err == nil && !i.Mode().IsRegular() { // reading a named pipe could take forever
		return clients.System{}, fmt.Errorf("the system file %s is not a regular file", path)
	}
	f, err := os.Open(path)
	if err != nil {
		return clients.System{}, fmt.Errorf("the system file %s: %w", path, cause(err))
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, maxFileSize+1))
	if err != nil {
		return clients.System{}, fmt.Errorf("the system file %s: %w", path, cause(err))
	}
	folder, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return clients.System{}, fmt.Errorf("the system file %s: %w", path, err)
	}
	return parseWith(b, path, folder, known)
}

// cause returns the operating system's error without the path.
func cause(err error) error {
	if p, ok := errors.AsType[*os.PathError](err); ok {
		return p.Err
	}
	return err
}

// Parse parses the content of a system file. path is used in error messages, and folder is the
// working directory for commands.
func Parse(content []byte, path, folder string) (clients.System, error) {
	return parseWith(content, path, folder, nil)
}

func parseWith(content []byte, path, folder string, known []clients.System) (clients.System, error) {
	d, err := parse(content, path)
	if err != nil {
		return clients.System{}, err
	}
	d.path, d.folder = path, folder
	if err := d.readTemplates(); err != nil {
		return clients.System{}, err
	}
	s := d.system(string(content))
	if d.client.protocol == "" {
		s = d.withClient(s)
	} else if s, err = d.withBuiltin(s, known); err != nil {
		return s, err
	}
	s.Ready = d.explained(s.Ready)
	return s, nil
}

// declaration is the content of a system file.
type declaration struct {
	path, folder string
	name, doc    string
	options      []options.Option
	ports        []cluster.Port // clients connect to the first one
	nodes        nodes
	compose      *clients.Compose // replaces nodes if it is set
	client       client
	ready        ready
	setup        task           // runs once; its command is nil for none
	leader       *leaderQuery   // nil for none
	failover     *time.Duration // 0 for never; nil if faultline is to measure it
	tasks        []task
	paths        []clients.Path
	versions     versions
	promises     map[string]string // consistency levels with placeholders, by workload; nil for none
	survives     []string          // nil for all kinds of faults
	errors       clients.ErrorMeanings
	digest       task         // its command is nil for none
	members      *memberCalls // nil for none
	erasable     int
	majority     bool // a connected majority serves

	logFailure, logHarmless string // regular expressions

	// badGuesses is that of all routes of HTTP clients.
	badGuesses atomic.Uint32
}

// nodes describes how nodes are started. The texts may contain placeholders.
type nodes struct {
	command []string
	env     map[string]string
	image   string
	// packages are the Debian packages for building an image. The image also contains the files in
	// the folder of the system file.
	packages []string
	conda    condaPackage // replaces image if micromamba is installed
	data     string       // the folder for data in a container

	always, once arguments // for each start, and only for the first
	erased       []string  // replace both after the loss of the data; nil if the file has none
	files        []configFile
	lists        map[string]nodeList
	inData       bool // the command runs in the data folder
	slot         int  // where they go in command
	inOrder      bool // each node must wait for the ones before it
	least, most  int  // the number of nodes; 0 for any
}

// client describes how clients access a node: with a built-in client, a program, or by HTTP requests.
type client struct {
	builtin

	command  []string
	http     map[string]request // operation → request
	headers  map[string]string  // of all HTTP requests
	follow   []int              // status codes with which a node refuses a request that another node serves
	services []string           // those that serve clients
	port     int                // as the file gives it, or 0; it is the first of declaration.ports
}

// ready describes how to find out whether a node responds. By default, the node must accept a
// connection.
type ready struct {
	http    string   // a path
	command []string // with placeholders
}

func (d *declaration) system(source string) clients.System {
	s := clients.System{
		Name: d.name, Doc: d.doc, Options: d.options, Ports: d.ports,
		Ready: d.isReady,
		Startup: clients.Startup{
			Compose: d.composed(),
			Joins:   d.nodes.always.others != nil || d.nodes.once.others != nil,
			InOrder: d.nodes.inOrder,
		},
		Promises: clients.Promises{Survives: d.survives, Erasable: d.erasable, MajorityServes: d.majority},
		Logs:     clients.Logs{Failure: d.logFailure, Harmless: d.logHarmless},
		Drivers:  clients.Drivers{Errors: d.errors},
		File:     clients.File{Path: d.path, Source: source},
	}
	if d.nodes.most > 0 {
		s.Startup.Nodes = func(options.Values) (int, int) { return d.nodes.least, d.nodes.most }
	}
	if d.nodes.command != nil {
		s.Startup.Program, s.Process = d.program(d.nodes.command[0]), d.process
	}
	if d.nodes.image != "" || d.nodes.packages != nil {
		s.Pod = d.pod
	}
	if p := d.nodes.conda; p.name != "" {
		s.Startup.Images = []clients.Image{p.image(d.nodes.image)}
		s.Startup.Program, s.Process = "", nil // only the image has the package
	}
	if d.digest.command != nil {
		s.State.Digest = d.digestOf
	}
	if d.members != nil {
		s.Admin.Members = d.newMembers
	}
	if d.promises != nil {
		s.Promises.Consistency = d.promised
	}
	if d.setup.command != nil {
		s.Startup.Init = d.setUp
	}
	if d.leader != nil && d.leader.command != nil {
		s.Leader.Find = d.runLeaderCommand
	} else if d.leader != nil {
		s.Leader.Find, s.Leader.Leads = d.askForLeader, d.leads
	}
	if d.failover != nil {
		s.Leader.Failover = clients.Takes(*d.failover)
	}
	s.Admin.Tasks, s.Logs.Paths = d.maintenance(), func(clients.Setup) []clients.Path { return d.paths }
	if d.versions.known != nil {
		s.Versions.Known, s.Versions.Running = d.versions.known, d.version
		s.Startup.Program, s.Process = "", nil // only an image has a version
	}
	return s
}

// program returns the path of a program. A name with a slash, such as "bin/client", is relative to
// the folder of the system file. A name without a slash is an installed program.
func (d *declaration) program(name string) string {
	if strings.Contains(name, "/") && !filepath.IsAbs(name) {
		return filepath.Join(d.folder, name)
	}
	return name
}

// process returns the command that starts a node as a local process.
func (d *declaration) process(l cluster.Launch) (cluster.Command, error) {
	at, beside := placeOf(l), filepath.Dir(l.Dir)
	at.files = filepath.Join(beside, "files")
	node, err := d.launch(at, d.program, filepath.Join(beside, ".started"))
	if err != nil {
		return cluster.Command{}, err
	}
	c := cluster.Command{
		Path: node.Entrypoint[0], Args: node.Args, Dir: d.folder, Configs: node.Configs, ErasedArgs: node.ErasedArgs,
	}
	for _, name := range sortedKeys(node.Env) {
		c.Env = append(c.Env, name+"="+node.Env[name])
	}
	return c, nil
}

// pod returns the container of a node. If the file has no command, the container runs the command
// of its image.
func (d *declaration) pod(l cluster.Launch) (cluster.Pod, error) {
	at := placeOf(l)
	at.data, at.files = d.nodes.data, containerFiles
	c, err := d.launch(at, unchanged, "/tmp/.faultline-started")
	if err != nil {
		return cluster.Pod{}, err
	}
	if c.Image, err = d.image(l.Version); err != nil {
		return cluster.Pod{}, err
	}
	c.Name, c.Data = "db", d.nodes.data
	if d.nodes.packages != nil {
		c.Image, c.Files = "faultline/packages:"+strings.Join(d.nodes.packages, ","), d.folder
	}
	return cluster.Pod{Containers: []cluster.Container{c}}, nil
}

// launch returns the command, the environment and the files of a node with the placeholders replaced. See
// commandLine for program and mark.
func (d *declaration) launch(at place, program func(string) string, mark string) (c cluster.Container, err error) {
	n := d.nodes
	at.lists = n.lists
	always, once := n.always.of(at), n.once.of(at)
	if c.Args, err = d.commandLine(at, always, once, program, mark); err != nil {
		return c, err
	}
	if n.erased != nil {
		if c.ErasedArgs, err = d.commandLine(at, n.erased, once[:0], program, mark); err != nil {
			return c, err
		}
		c.ErasedArgs = append([]string{}, c.ErasedArgs...) // an empty list counts too
	}
	if n.command != nil {
		c.Entrypoint, c.Args = c.Args[:1], c.Args[1:]
	}
	if n.command != nil && n.erased != nil {
		c.ErasedArgs = c.ErasedArgs[1:]
	}
	c.Env = map[string]string{}
	for name, text := range n.env {
		if c.Env[name], err = placeholder.Expand(text, at.value); err != nil {
			return c, err
		}
	}
	c.Configs, err = d.configs(at)
	return c, err
}

// withClient returns the system with the file's client.
func (d *declaration) withClient(s clients.System) clients.System {
	if d.client.http == nil {
		s.Drivers.Program = &clients.Program{Command: d.client.command, Dir: d.folder}
		return clientprogram.NewDriver(s, clientprogram.Settings{}).System()
	}
	s.Open = func(_ context.Context, t clients.Target) (clients.Client, error) { return d.openHTTP(t), nil }
	s.Methods = func() any { return d.openHTTP(clients.Target{}) }
	s.Drivers.Learn = func(context.Context, options.Values) error { return nil }
	return s
}
