package bench

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/docker/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/speed"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

const (
	applications = "../../engine/hunt/testdata/operations/"
	// bareFor is how long the operations run without faultline.
	bareFor = 5 * time.Second
)

// BenchmarkOperations compares the schedules a second of a hunt with the same operations, run one after the other
// without faultline. The hunt's time includes starting the stores and the programs, and all serial runs. It ends with
// the last schedule that has a single switch or a single fault.
func BenchmarkOperations(b *testing.B) {
	dockertest.Need(b)
	python := testlab.Python(b, applications+"requirements.txt")
	helpers, _ := filepath.Abs("../../../examples/client")
	b.Setenv("PYTHONPATH", helpers)
	for _, a := range []struct {
		name, system, program string
		limit                 time.Duration
	}{
		{"redis", "redis", "on_redis.py Sessions", 30 * time.Second},
		{"django", "redis+postgres", "django_shop.py", 2 * time.Minute},
	} {
		b.Run(a.name, func(b *testing.B) {
			command := python + " -B " + applications + a.program
			lab := testlab.Lab()
			lab.Folder = b.TempDir()
			system := lab.Systems[slices.IndexFunc(lab.Systems, func(s clients.System) bool { return s.Name == a.system })]
			bare := bareRounds(b, system, strings.Fields(command)) // this also builds the images
			s, err := lab.Hunt(b.Context(), faultline.Test{System: a.system, Client: command}, faultline.Hunting{})
			if err != nil || s.Verdict != checker.Valid {
				b.Fatalf("%s: %v", s.Headline(), err)
			}
			schedules := 0
			for _, bound := range s.Operations.Bounds {
				if bound.Required {
					schedules += bound.Tried
				}
			}
			took := s.Operations.RequiredTook
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(float64(schedules), "schedules")
			b.ReportMetric(float64(schedules)/took.Seconds(), "schedules/s")
			b.ReportMetric(bare, "bare-serial-runs/s")
			speed.AtMost(b, "hunt of own operations, "+a.name, a.limit.Seconds(), took.Seconds(), "s")
		})
	}
}

// BenchmarkRegressionTest compares the whole hunt of the Django shop with the regression test for its race.
func BenchmarkRegressionTest(b *testing.B) {
	dockertest.Need(b)
	helpers, _ := filepath.Abs("../../../clients/helpers/python")
	b.Setenv("PYTHONPATH", helpers)
	lab := testlab.Lab()
	lab.Folder = b.TempDir()
	test := faultline.Test{System: "redis+postgres"}
	test.Client = testlab.Python(b, applications+"requirements.txt") + " -B " + applications + "django_shop.py"
	seconds := func(only string) float64 {
		began := time.Now()
		s, err := lab.Hunt(b.Context(), test, faultline.Hunting{Only: only})
		if err != nil || s.Verdict != checker.Valid {
			b.Fatalf("%s: %v", s.Headline(), err)
		}
		return time.Since(began).Seconds()
	}
	const pair = "redeem,redeem"
	seconds(pair) // it builds the images
	whole, regression := seconds(""), seconds(pair)
	b.ReportMetric(whole, "whole-s")
	b.ReportMetric(regression, "regression-s")
	speed.AtMost(b, "regression test of the Django shop", 0.25, regression/whole, "of-whole")
}

// bareRounds returns how often in a second a program performs what a schedule has: its setup, a pair of operations and
// the observers. It is connected straight to its stores, and nothing is reset or compared.
func bareRounds(b *testing.B, system clients.System, command []string) float64 {
	b.Helper()
	settings, version := map[string]string{}, ""
	if len(system.Versions) > 0 { // a system of two stores has neither versions nor modes
		settings["mode"], version = "single", system.Versions[0]
	}
	c, _ := dockertest.Up(b, system, 1, settings, version)
	hello, stores := map[string]any{"timeout": 10}, map[string]any{}
	for _, s := range system.Stores {
		address := c.Nodes()[0].Ports[s.Port]
		stores[s.Name] = map[string]string{"address": address, "url": s.URL(address, clients.AccessTo(c))}
		hello["address"], hello["stores"] = address, stores
	}
	p := startProgram(b, command)
	var declared struct {
		Operations, Observers []string
		Setup                 bool
	}
	p.send(hello)
	p.receive(&declared)
	p.receive(&struct{}{}) // it has connected
	all, rounds := declared.Operations, 0
	for began := time.Now(); time.Since(began) < bareFor; rounds++ {
		calls := append([]string{all[rounds%len(all)], all[rounds/len(all)%len(all)]}, declared.Observers...)
		if declared.Setup {
			calls = slices.Insert(calls, 0, "setup")
		}
		for i, f := range calls {
			var answer struct{ Type, Error string }
			p.send(map[string]any{"id": i, "f": f, "key": fmt.Sprint("k", rounds), "value": i})
			p.receive(&answer)
			if answer.Type != "ok" {
				b.Fatalf("%s: %s", f, answer.Error)
			}
		}
	}
	return float64(rounds) / bareFor.Seconds()
}

// A program is a running client program.
type program struct {
	b   *testing.B
	in  *json.Encoder
	out *json.Decoder
}

func startProgram(b *testing.B, command []string) program {
	b.Helper()
	cmd := exec.CommandContext(b.Context(), command[0], command[1:]...)
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		b.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		b.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = cmd.Wait() }) // the context has killed it
	return program{b, json.NewEncoder(in), json.NewDecoder(bufio.NewReader(out))}
}

func (p program) send(line any) {
	if err := p.in.Encode(line); err != nil {
		p.b.Fatal(err)
	}
}

func (p program) receive(line any) {
	if err := p.out.Decode(line); err != nil {
		p.b.Fatal(err)
	}
}
