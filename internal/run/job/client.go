package job

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
)

// withClientDefaults returns t with settings that suit --client where the user has chosen none. Programs
// are costly, so there are few. They share two locks, so that some still compete while others are paused.
func withClientDefaults(t spec.Test) spec.Test {
	if t.Client == "" {
		return t
	}
	t = t.Clone()
	t.Concurrency, t.Rate = cmp.Or(t.Concurrency, "4"), cmp.Or(t.Rate, 200)
	values := map[string]string{"timeout": "2s"}
	for _, workload := range append(spec.Others(t), t.Workload) {
		of := ""
		if workload != t.Workload {
			of = spec.Qualified(workload, "")
		}
		w := traits.OfWorkload(workload)
		if w.Leases {
			values[of+"ttl"] = "2s"
		}
		if w.Locks {
			t.Keys, values[of+"hold"] = cmp.Or(t.Keys, 2), "300ms"
		}
		if w.Scheduled { // the limit only ends an operation that hangs, and drivers back off for seconds
			t.Nodes, values["timeout"] = cmp.Or(t.Nodes, 1), "10s"
		}
	}
	for name, v := range values {
		t.Options[name] = cmp.Or(t.Options[name], v)
	}
	return t
}

// withFittingRecipe returns t with a lock recipe that suits the system's other options, if a program is the client.
// The recipe concerns only the built-in client, so the user of a program need not choose one.
func (s subject) withFittingRecipe(t spec.Test) spec.Test {
	const name = "recipe"
	i := slices.IndexFunc(s.system.Options, func(o options.Option) bool { return o.Name == name })
	locks := func(w workloads.Workload) bool { return traits.OfWorkload(w.Name).Locks }
	if t.Client == "" || !slices.ContainsFunc(s.workloads(), locks) || t.Options[name] != "" || i < 0 || s.system.Config.Check == nil {
		return t
	}
	values := spec.Subset(s.system.Options, t.Options)
	if s.system.Config.Check(values) == nil {
		return t
	}
	for _, recipe := range s.system.Options[i].Values {
		values[name] = recipe
		if s.system.Config.Check(values) == nil {
			t = t.Clone()
			t.Options[name] = recipe
			break
		}
	}
	return t
}

// withClient returns s with a driver, if its client is a program.
func (s setting) withClient() (_ setting, err error) {
	t, image := s.test, s.own.String(spec.ClientImage)
	if t.Client != "" {
		s.ownClient = s.system
		if s.system, err = s.replaceClient(); err != nil {
			return s, fmt.Errorf("--client: %w", err)
		}
	} else if t.Options[spec.ClientDir] != "" {
		return s, fmt.Errorf("--opt %s needs --client", spec.ClientDir)
	}
	if s.system.Drivers.Program == nil {
		if i := slices.IndexFunc(spec.ClientOptions(), func(o options.Option) bool { return t.Options[o.Name] != "" }); i >= 0 {
			return s, fmt.Errorf("--opt %s needs a client program; add --client", spec.ClientOptions()[i].Name)
		}
		return s, nil
	}
	if packages := s.own.String(spec.ClientPackages); packages != "" {
		if image != "" {
			return s, fmt.Errorf("give either --opt %s or --opt %s", spec.ClientImage, spec.ClientPackages)
		}
		image = "faultline/packages:" + strings.Join(strings.Fields(strings.ReplaceAll(packages, ",", " ")), ",")
	}
	containers, network := s.on.Images && s.on.Creates == "", s.own.String("client-network")
	if !containers && (image != "" || network == "private") {
		return s, fmt.Errorf("a client in a container or in a private network needs --on docker, not --on %s", s.on.Name)
	}
	if !containers && network == "relay" {
		return s, fmt.Errorf("--opt client-network=relay needs --on docker, not --on %s", s.on.Name)
	}
	settings := clientprogram.Settings{
		Workload: s.workload.Name, Seed: t.Seed, Timeout: s.own.Duration("timeout"), Nodes: s.serving(),
		Containers: containers, Image: image, Network: network, Start: s.own.Duration("client-start"),
		OfStore: t.Client == "",
	}
	if s.workOpts["ttl"] != "" {
		settings.TTL = s.workOpts.Duration("ttl")
	}
	s.driver = clientprogram.NewDriver(s.system, settings)
	if s.others != nil {
		s.driver = s.driver.Sharing()
	}
	s.system = s.driver.System()
	return s, nil
}

// programsMax is how many client programs the workloads of a run have together by default, since each may be a JVM.
// A hunt gives a single workload up to as many.
const programsMax = 20

// withFewPrograms returns s with fewer clients for each of several workloads. Each node keeps a client, and two clients
// must meet at a node that serves, or no operations could overlap. e may be nil.
func (s setting) withFewPrograms(e *spec.Examined) setting {
	if s.driver == nil || s.others == nil {
		return s
	}
	least := len(s.serving()) + 1
	if e != nil && e.Refusing != nil {
		least = 2 * len(s.serving())
	}
	s.workers = min(s.workers, max(least, programsMax/len(s.workloads())))
	s.test.Concurrency = strconv.Itoa(s.workers)
	return s
}

// replaceClient returns the system with the program of --client instead of its own client.
func (s setting) replaceClient() (clients.System, error) {
	system := s.system
	if s.on.Simulated || s.on.Creates != "" || s.test.Target != "" {
		return system, fmt.Errorf("a program cannot run with --on %s; use --on docker, local or existing", s.on.Name)
	}
	dir, err := filepath.Abs(s.own.String(spec.ClientDir))
	if err != nil {
		return system, err
	}
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return system, fmt.Errorf("--opt %s: %s is not a folder", spec.ClientDir, dir)
	}
	args := shell.Words(spec.RealClient(s.test))
	if len(args) == 0 {
		return system, errors.New(`expected a command, like "python3 my_lock.py"`)
	}
	if system.Drivers.Program == nil || system.Drivers.Program.Serve == nil { // otherwise the command is only its name
		system.Drivers.Program = &clients.Program{Command: args, Dir: dir}
	}
	system.Promises.Ordered = nil
	system.Guide.Driver, system.Guide.Requests = "", map[string]string{"": "Program: " + s.test.Client}
	return system, nil
}

// checkClientFaults returns an error if the schedule has a fault of client programs that cannot work.
func (j Job) checkClientFaults() error {
	if j.plan.NeedsRequests() {
		if err := j.CanIntercept(); err != nil {
			return err
		}
	}
	atRequests := false
	for _, s := range j.specs {
		switch f, _ := nemesis.Find(j.faults, s.Fault); {
		case f.Requests:
			atRequests = true
		case !f.Programs:
		case j.driver == nil:
			return fmt.Errorf("the fault %s needs a client program; add --client", s)
		case j.test.Options["tls"] == "true" && !traits.Of(s.String()).Has(traits.KillsClient):
			return errors.New("client:cut is not possible with TLS, since it changes the nodes' addresses; use client:kill")
		}
	}
	if atRequests {
		return j.plan.Check(j.faults, j.nodes)
	}
	return nil
}

// CanIntercept returns an error unless the run can relay the requests of its clients.
func (j Job) CanIntercept() error {
	switch {
	case j.on.Simulated || (j.on.Addressed || j.on.Shared) && !j.on.Adopted || j.on.Creates != "":
		return fmt.Errorf("scenarios and faults at a request need --on docker or local, not --on %s", j.on.Name)
	case j.driver != nil && j.driver.InContainer():
		return errors.New("faultline cannot see the requests of a client in a container; run the program on this machine")
	}
	return nil
}

// WithPlan returns the job with another schedule, given as text. It keeps what the driver has learned.
func (j Job) WithPlan(text string) (_ Job, err error) {
	j.given.Plan, j.given.Nemesis, j.given.Time = text, "", 0
	j.test.Plan = text
	j.schedule, err = j.readPlan(j.given)
	return j, err
}

// Driver returns the driver of the client program, or nil if the client is not a program.
func (j Job) Driver() *clientprogram.Driver { return j.driver }
