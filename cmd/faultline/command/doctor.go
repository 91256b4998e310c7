//go:build !faultline_demo

package command

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/cmd/faultline/internal/doctor"
	"github.com/faultline-dev/faultline/docker"
	"github.com/faultline-dev/faultline/docker/images"
	"github.com/faultline-dev/faultline/docker/pods/agent"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

const doctorHelp = `Doctor checks Docker and lists faultline's images and anything that runs left behind.
For each environment, it shows which faults are supported; --json has all reasons why not.
It tries the faults of networks, processes, clocks and disks on the bundled Raft store in
containers, which takes about 20 seconds.

With --clean it removes what finished runs on this machine left behind. It also removes
unused images from other faultline builds if they are more than an hour old.

With --on kubernetes it checks the current cluster instead: rights, the security level,
the network, images and faults. For that it starts a few pods. The exit code is 255 if
no test can run there.
With --system it starts your store, and tries what runs and hunts depend on: the workloads,
the order of the start, partitions, a fail-over and a restart. The exit code is 1 for an
anomaly, 2 if partitions do not cut the data or the nodes do not recover, and 255 if they
do not come up.`

func newDoctorCmd(env *Env) *cobra.Command {
	var clean, asJSON bool
	var on, runs string
	var opts []string
	var t faultline.Test
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Check this machine, or with --system your own store",
		Long:  doctorHelp,
		Example: `  faultline doctor
  faultline doctor --clean
  faultline doctor --json
  faultline doctor --on kubernetes
  faultline doctor --system mystore/store.yaml`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			changed := cmd.Flags().Changed
			switch {
			case t.System != "" && clean:
				return exit.Usagef("--system checks a store, and --clean this machine; give one of them")
			case t.System != "":
				if changed("on") {
					t.On = on
				}
				if t.Options, err = parseOpts(opts); err != nil {
					return err
				}
				return env.examineSystem(cmd.Context(), t, runs, asJSON)
			case changed("opt") || changed("nodes") || changed("runs"):
				return exit.Usagef("--opt, --nodes and --runs need --system")
			case on == onKubernetes && clean:
				return exit.Usagef("Kubernetes removes leftovers by itself; omit --clean")
			case on == onKubernetes:
				return env.examineKubernetes(cmd.Context(), asJSON)
			case on != onDocker:
				return exit.Usagef("--on %s: expected docker or kubernetes (docker also checks sim and local)", on)
			}
			d, err := doctor.Examine(cmd.Context(), env.Faults, clean)
			if err != nil {
				return err
			}
			if d.Missing[onDocker] == "" && slices.Contains(namesOf(env.systemEntries()), trialStore) {
				tryFaults(d, func(faults []string) map[string]string {
					if env.Terminal && !asJSON {
						hang(env.Stderr, "trying   ", phrase.List(faults), env.width())
					}
					return env.tryInDocker(cmd.Context(), faults)
				})
			}
			if err := cmd.Context().Err(); err != nil {
				return err
			}
			for _, a := range d.Faults {
				a.Hint()
			}
			if asJSON {
				return printJSON(env.Stdout, d)
			}
			return newDiagnosis(d, env.Faults).print(env.Stdout, clean, env.width())
		},
	}
	cmd.Flags().StringVar(&on, "on", onDocker, "what to check: docker (includes sim and local) or kubernetes; with --system, where its nodes run")
	cmd.Flags().StringVar(&t.System, "system", "", "a system file whose store to try")
	cmd.Flags().IntVar(&t.Nodes, "nodes", 0, "with --system, the number of nodes")
	cmd.Flags().StringArrayVar(&opts, "opt", nil, "with --system, an option as key=value; repeatable")
	cmd.Flags().StringVar(&runs, "runs", "runs", "with --system, the folder for the logs of nodes that do not come up")
	cmd.Flags().BoolVar(&clean, "clean", false, "remove leftovers of ended runs")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the result as JSON")
	return cmd
}

// diagnosis adds printing methods to doctor.Diagnosis.
type diagnosis struct {
	doctor.Diagnosis

	// forKubernetes has the faults that act on pods, and so work in no other environment.
	forKubernetes map[string]bool
}

func newDiagnosis(d doctor.Diagnosis, faults []nemesis.Fault) diagnosis {
	forKubernetes := map[string]bool{}
	for _, f := range faults {
		forKubernetes[f.Name] = f.Pods
	}
	return diagnosis{d, forKubernetes}
}

func (d diagnosis) print(w io.Writer, clean bool, width int) error {
	p := &printer{w: w, width: width}
	if e := d.Engine; e != nil {
		p.line("engine   %s %s, API %s, %s/%s, at %s", e.Name, e.Version, e.API, e.OS, e.Arch, e.Host)
		if e.Tunnel {
			p.line("clients  reach the nodes through a tunnel in the engine's API; no port is published")
		}
	} else {
		p.line("engine   none: %s", d.Reason)
	}
	d.printKernel(p)
	if d.NoPrivateNetwork == "" {
		p.line("--client programs get a private network")
	} else {
		p.line("--client programs work, except on Kafka and Cassandra: %s", d.NoPrivateNetwork)
	}
	d.printImages(p)
	p.line("")
	d.printFaults(p)
	p.line("")
	printItems(p, "removed", d.Removed)
	printItems(p, "left", d.Left)
	switch gone := slices.ContainsFunc(d.Left, func(i docker.Item) bool { return i.Fate == docker.Gone }); {
	case gone && !clean:
		p.line("`faultline doctor --clean` removes leftovers of ended runs.")
	case len(d.Left) == 0 && len(d.Removed) == 0:
		p.line("No leftovers of runs in Docker.")
	}
	p.line("")
	p.line("%s", d.answer())
	return p.err
}

// answer says in one or two sentences what this machine can test.
func (d diagnosis) answer() string {
	if d.Missing[onDocker] != "" {
		return "Partly ready: the bundled stores and system files run without Docker. " +
			"Other systems need Docker or Podman."
	}
	var lacking []string
	for _, a := range d.Faults {
		if a.Environments[onDocker] != "" && !d.forKubernetes[a.Fault] {
			lacking = append(lacking, a.Fault)
		}
	}
	if len(lacking) > 0 {
		return "Ready, but these faults do not work in Docker here: " + phrase.List(lacking) + "."
	}
	return "Ready: all faults for containers work in Docker."
}

func (d diagnosis) printImages(p *printer) {
	sum := func(all []images.Image) (mb int64) {
		for _, i := range all {
			mb += i.Bytes >> 20
		}
		return mb
	}
	var stale []images.Image
	for _, i := range d.Images {
		if i.Stale {
			stale = append(stale, i)
			continue
		}
		p.line("image    %s, %d MB", i.Ref, i.Bytes>>20)
	}
	if n := len(stale); n > 0 {
		p.line("stale    %s of other builds of faultline, %d MB; `faultline doctor --clean` removes them",
			phrase.Plural(n, "image"), sum(stale))
	}
	if n := len(d.RemovedImages); n > 0 {
		p.line("removed  %s of other builds of faultline, %d MB", phrase.Plural(n, "image"), sum(d.RemovedImages))
	}
}

// printItems prints how many containers, networks and volumes belong to each run.
func printItems(p *printer, word string, items []docker.Item) {
	var runs []string
	by := map[string]map[string]int{}
	owner := map[string]docker.Item{}
	for _, i := range items {
		if by[i.Run] == nil {
			runs, by[i.Run] = append(runs, i.Run), map[string]int{}
		}
		by[i.Run][i.Kind]++
		owner[i.Run] = i
	}
	for _, run := range runs {
		var parts []string
		for _, kind := range slices.Sorted(maps.Keys(by[run])) {
			parts = append(parts, phrase.Plural(by[run][kind], kind))
		}
		state := map[docker.Fate]string{
			docker.Alive: "which is running", docker.Gone: "which has ended", docker.Unknown: "which ran on another machine, in a container or before the last boot",
		}[owner[run].Fate]
		p.line("%-8s run %s: %s; created by process %d, %s", word, run, strings.Join(parts, ", "), owner[run].PID, state)
	}
}

func (d diagnosis) printKernel(p *printer) {
	abilities := map[string]string{
		agent.FeatureCut: "cut links", agent.FeatureLoss: "drop packets", agent.FeatureQueue: "delay packets",
		agent.FeatureCopy: "duplicate and corrupt packets", agent.FeatureReset: "reset connections",
		agent.FeatureRefuse: "refuse connections", "clock": "change clocks", "fuse": "make disks fail",
	}
	var have, lack []string
	for _, k := range slices.Sorted(maps.Keys(d.Kernel)) {
		if k == agent.FeatureNetem {
			continue
		}
		ability := cmp.Or(abilities[k], k)
		if why := d.Kernel[k]; why != "" {
			lack = append(lack, ability+" ("+why+")")
		} else {
			have = append(have, ability)
		}
	}
	if len(have) > 0 {
		p.line("kernel   can %s", strings.Join(have, ", "))
	}
	if len(lack) > 0 {
		p.line("kernel   cannot %s", strings.Join(lack, ", "))
	}
	if why, asked := d.Kernel[agent.FeatureNetem]; asked && d.Kernel[agent.FeatureQueue] == "" {
		by := "the kernel (netem), and corrupted by faultline's agents"
		if why != "" {
			by = "faultline's agents, not by the kernel (" + why + ")"
		}
		p.line("packets  are delayed and dropped by %s", by)
	}
}

func (d diagnosis) printFaults(p *printer) {
	environments := []string{onSim, onLocal, onDocker}
	t := render.Table{Head: append([]string{"fault"}, environments...)}
	var why, pods []string
	for _, a := range d.Faults {
		cells := []string{a.Fault}
		for _, w := range environments {
			if a.Environments[w] == "" {
				cells = append(cells, "yes")
				continue
			}
			cells = append(cells, "no")
		}
		switch reason := a.Environments[onDocker]; {
		case d.forKubernetes[a.Fault]:
			pods = append(pods, a.Fault)
		case reason != "" && d.Missing[onDocker] == "": // the simulator and local processes are the same everywhere
			why = append(why, fmt.Sprintf("%s on %s: %s", a.Fault, onDocker, reason))
		}
		t.Rows = append(t.Rows, render.Cells(cells...))
	}
	fmt.Fprint(p, render.Document{t}.Text(render.Screen{}))
	for _, w := range slices.Sorted(maps.Keys(d.Missing)) {
		p.line("faults are not possible on %s: %s", w, d.Missing[w])
	}
	for _, text := range why {
		p.line("%s", text)
	}
	if len(pods) > 0 {
		p.line("Only for Kubernetes, with --target: %s.", phrase.List(pods))
	}
}

// printer is a writer that remembers its first error, so that callers check it only once.
type printer struct {
	w     io.Writer
	width int // of the terminal, or 0
	err   error
}

// Write implements io.Writer.
func (p *printer) Write(b []byte) (int, error) {
	n, err := p.w.Write(b)
	if p.err == nil {
		p.err = err
	}
	return n, err
}

// line prints a line. If it is too wide for the terminal, the rest stands below the text after its label.
func (p *printer) line(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if p.width == 0 || utf8.RuneCountInString(text) < p.width {
		fmt.Fprintln(p, text)
		return
	}
	label := labelOfLine.FindString(text)
	hang(p, label, text[len(label):], p.width)
}

var labelOfLine = regexp.MustCompile(`^\w+  +`)
