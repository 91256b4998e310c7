package felt_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/felt/alarm"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// refused stands for a fault that must be refused before the run.
const refused alarm.Alarm = 0

// A trial is a fault, with the alarm that it must raise in the sensor store in each environment.
type trial struct {
	fault, option string
	local, docker alarm.Alarm
}

func trials() []trial {
	return []trial{
		{"partition:n2", "", alarm.Late, alarm.Late},
		{"partition:clients", "", alarm.Deserted, alarm.Deserted},
		{"pause:clients", "", alarm.Deserted, alarm.Deserted},
		{"pause:n2", "", alarm.Stopped, alarm.Stopped},
		{"kill:n2", "", alarm.Restarted, alarm.Restarted},
		{"stop:n2", "", alarm.Restarted, alarm.Restarted},
		{"restart:n2", "", alarm.Restarted, alarm.Restarted},
		{"rolling", "", alarm.Restarted, alarm.Restarted},
		{"delay", "delay.by=400ms", alarm.Late, alarm.Late},
		{"rate", "rate.bps=100000", alarm.Late, alarm.Late},
		{"loss", "loss.p=0.5", refused, alarm.Gap},
		{"duplicate", "", refused, alarm.Repeated},
		{"reorder", "", refused, alarm.Reordered},
		{"corrupt", "corrupt.p=0.5", refused, alarm.Gap},
		{"clock:jump", "clock.on=one", refused, alarm.Clock},
		{"clock:drift", "clock.on=one", refused, alarm.Clock},
		{"clock:strobe", "clock.on=one", refused, alarm.Clock},
		{"disk:lose-unsynced", "", refused, alarm.Forgot},
		{"disk:torn", "", refused, alarm.Forgot},
		{"disk:eio", "", refused, alarm.Failed},
		{"disk:enospc", "", refused, alarm.Failed},
		{"disk:bitflip", "", refused, alarm.Damaged},
		{"disk:slow", "disk.by=700ms", refused, alarm.Slow},
		{"request", "", refused, refused}, // needs a trigger; see TestIntegrationRequestsOfRecipes
		{"call", "", refused, refused},    // needs a trigger; see TestIntegrationTriggers
		{"member", "", refused, refused},
		{"erase", "", refused, refused}, // needs a promise; see the stores in internal/tests/fronts
		{"admin", "", refused, refused},
		{"upgrade", "", refused, refused},
		{"pod", "", refused, refused},
		{"drain", "", refused, refused},
		{"client:cut", "", alarm.Deserted, alarm.Deserted},
	}
}

func TestEveryFaultHasATrial(t *testing.T) {
	t.Parallel()
	for _, f := range testlab.Lab().Faults {
		if !slices.ContainsFunc(trials(), func(x trial) bool { return strings.HasPrefix(x.fault+":", f.Name+":") }) {
			t.Errorf("no trial shows that a system feels %s", f.Name)
		}
	}
}

const sensorStore = `
name: sensor
nodes:
  command: [./sensor, node, "{{.Node}}", "{{.Listen.http}}", %q, "{{.Data}}"]
  ports: {http: 8080}
  packages: [busybox-static]
client:
  %s
`

// sensors builds the sensor store, and returns a system file for each kind of client. Its nodes have
// the given peers.
func sensors(t *testing.T, peers string) (files []string) {
	t.Helper()
	dir := t.TempDir()
	build := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-trimpath", "-ldflags=-s", "-o", dir, "./sensor")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for _, client := range []string{
		`http: {read: {request: "GET /{{.Key}}"}, write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}}`,
		`command: [./sensor, client]`,
	} {
		kind, _, _ := strings.Cut(client, ":")
		files = append(files, filepath.Join(dir, kind+".yaml"))
		if err := os.WriteFile(files[len(files)-1], fmt.Appendf(nil, sensorStore, peers, client), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return files
}

// short is the usual duration of a run.
const short = 4 * time.Second

// sense runs the sensor store under one fault, and returns the alarms that its clients have read.
func sense(t *testing.T, file, on string, x trial, lasts time.Duration) (run faultline.Run, raised alarm.Alarm, err error) {
	t.Helper()
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	test := faultline.Test{System: file, On: on, Nemesis: x.fault, Time: lasts, Rate: 60, Concurrency: "3", Options: map[string]string{}}.WithSeed(0)
	if name, value, ok := strings.Cut(x.option, "="); ok {
		test.Options[name] = value
	}
	if run, err = lab.Run(t.Context(), test); err != nil {
		return run, 0, err
	}
	folder, err := rundir.Open(run.Folder)
	if err != nil {
		return run, 0, err
	}
	h, err := folder.History()
	if err != nil {
		return run, 0, err
	}
	for i := range h.Len() {
		if n, ok := h.Out(i).IsInt(); ok && n < 0 {
			raised |= alarm.Alarm(-n)
		}
	}
	return run, raised, nil
}

func TestIntegrationEveryFaultIsFeltOrRefused(t *testing.T) {
	scope.Nightly(t)
	dockertest.Need(t)
	files := sensors(t, "{{.Nodes.http}}")
	var wg sync.WaitGroup
	slots := make(chan struct{}, 4) // the runs mostly wait
	for _, on := range []string{"local", "docker"} {
		for i, x := range trials() {
			for kind, file := range files {
				want := map[string]alarm.Alarm{"local": x.local, "docker": x.docker}[on]
				if strings.HasPrefix(x.fault, "client:") && kind == 0 { // HTTP requests are no program
					want = refused
				}
				// The kind of client matters for the faults of clients. The others take turns.
				if kind != i%len(files) && !strings.Contains(x.fault, "client") && os.Getenv("FAULTLINE_LONG") == "" {
					continue
				}
				slots <- struct{}{}
				wg.Go(func() {
					defer func() { <-slots }()
					t.Run(fmt.Sprint(on, " ", x.fault, " ", filepath.Base(file)), func(t *testing.T) {
						run, raised, err := sense(t, file, on, x, short)
						if want != refused && raised&want == 0 { // a busy machine can keep the nodes from looking in time
							run, raised, err = sense(t, file, on, x, 3*short)
						}
						switch {
						case want == refused && !errors.Is(err, faultline.ErrInput):
							t.Errorf("got %v, %v; want the fault refused", run, err)
						case want != refused && (err != nil || run.Verdict != checker.Invalid || raised&want == 0):
							t.Errorf("got %v, %v with the alarms %b; want %b", run, err, raised, want)
						}
					})
				})
			}
		}
	}
	wg.Wait()
}

// Only delays, which a busy machine causes too, can raise an alarm without a fault.
func TestIntegrationSensorIsSafeWithoutFaults(t *testing.T) {
	t.Parallel()
	dockertest.Need(t)
	file := sensors(t, "{{.Nodes.http}}")[1]
	for _, on := range []string{"local", "docker"} {
		run, raised, err := sense(t, file, on, trial{fault: "none"}, short)
		const delays = alarm.Stopped | alarm.Deserted | alarm.Late | alarm.Slow
		if err != nil || raised&^delays != 0 || raised == 0 && run.Verdict == checker.Invalid {
			t.Errorf("%s: got %v, %v with the alarms %b", on, run, err, raised)
		}
	}
}

func TestIntegrationUnusedLinksBetweenContainers(t *testing.T) {
	t.Parallel()
	dockertest.Need(t)
	file := sensors(t, "n1=127.0.0.1:1")[0] // nobody listens there
	for _, fault := range []string{"partition:n2", "delay"} {
		run, _, err := sense(t, file, "docker", trial{fault: fault}, short)
		if err != nil || len(run.Faults) == 0 || run.Faults[0].Bit || !strings.Contains(fmt.Sprint(run.Faults[0].Evidence), "sent nothing") {
			t.Errorf("got %v, %v with the faults %+v", run, err, run.Faults)
		}
	}
}
