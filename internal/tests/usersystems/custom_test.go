package usersystems_test

import (
	"bytes"
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/usermodel"
	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/cmd/faultline/recorded"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/speed"
	"github.com/faultline-dev/faultline/internal/tests/tickets"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/custom"
)

// ticketsCommand returns the command of a program in Python with its own workload.
func ticketsCommand(tb testing.TB) string {
	tb.Helper()
	if _, err := exec.LookPath("python3"); err != nil {
		tb.Skip(err)
	}
	helper, _ := filepath.Abs("../../../clients/helpers/python")
	program, _ := filepath.Abs("testdata/tickets.py")
	return "env PYTHONPATH=" + helper + " python3 -B " + program
}

func ticketsProgram(tb testing.TB, seed uint64) declared.Program {
	tb.Helper()
	system := clients.System{
		Ports:   []cluster.Port{{Name: "a"}},
		Drivers: clients.Drivers{Program: &clients.Program{Command: strings.Fields(ticketsCommand(tb))}},
	}
	driver := clientprogram.NewDriver(system, clientprogram.Settings{Workload: declared.Workload, Seed: seed})
	if err := driver.Learn(tb.Context(), nil, nil); err != nil {
		tb.Fatal(err)
	}
	client, err := driver.System().Methods().(workloads.Varied).For(declared.Workload)
	if err != nil {
		tb.Fatal(err)
	}
	return client.(declared.Client).Program()
}

// byPorcupine checks a history as a user of Porcupine would, with the model in Go.
func byPorcupine(h *history.History) bool {
	type input struct {
		f        string
		argument int64
	}
	keys := make([][]porcupine.Operation, len(h.Keys()))
	for i := range h.Len() {
		argument, _ := h.Go(h.In(i)).(int64)
		op := porcupine.Operation{Input: input{h.F(i), argument}, Call: int64(h.Invoke(i)), Return: math.MaxInt64}
		if h.Type(i) == history.OK {
			op.Output, op.Return = h.Go(h.Out(i)), int64(h.Done(i))
		}
		keys[h.KeyID(i)] = append(keys[h.KeyID(i)], op)
	}
	model := porcupine.Model{
		Partition: func([]porcupine.Operation) [][]porcupine.Operation { return keys },
		Init:      func() any { return int64(0) },
		Step: func(state, in, out any) (bool, any) {
			next, result := tickets.Step(state.(int64), in.(input).f, in.(input).argument)
			return out == nil || out == result, next
		},
	}
	return porcupine.CheckOperations(model, nil)
}

// kept is a program that serves many checks.
type kept struct{ declared.Process }

func (kept) Close() error { return nil }

func TestAModelInPythonAgreesWithItsTwinInGo(t *testing.T) {
	scope.Slow(t)
	program := ticketsProgram(t, 1)
	process, err := program.Start(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = process.Close() })
	program.Start = func(context.Context) (declared.Process, error) { return kept{process}, nil }
	const histories = 10_000
	invalid := 0
	for seed := range uint64(histories) {
		shape := tickets.Shape{Ops: 30, Keys: 1 + int(seed%3), Clients: 4, Unknown: 0.1, Wrong: 0.03, Unique: seed%5 == 0}
		h := tickets.History(rand.New(rand.NewPCG(seed, 0)), shape)
		want := checker.Valid
		if !byPorcupine(h) {
			want = checker.Invalid
			invalid++
		}
		if r := usermodel.New(program, checker.Budget{}).Check(t.Context(), h); r.Verdict != want {
			t.Fatalf("seed %d: got %v; want %v", seed, r, want)
		}
	}
	if t.Log(invalid, "histories are invalid"); invalid < histories/4 || invalid > histories*3/4 {
		t.Error("want many histories with each verdict")
	}
}

// BenchmarkUserModel compares the check with a model in Python, including the program's start, with plain Porcupine
// and the same model in Go. With unique arguments, remembering a change's steps saves nothing on another key.
func BenchmarkUserModel(b *testing.B) {
	const allowedRatio, rounds = 10, 9
	program := ticketsProgram(b, 1)
	for name, unique := range map[string]bool{"few arguments": false, "unique arguments": true} {
		b.Run(name, func(b *testing.B) {
			h := tickets.History(rand.New(rand.NewPCG(1, 0)), tickets.Shape{Ops: 100_000, Keys: 100, Clients: 5, Unique: unique})
			var inPython, inGo []time.Duration
			for range rounds {
				began := time.Now()
				r := usermodel.New(program, checker.Budget{}).Check(b.Context(), h)
				between := time.Now()
				if legal := byPorcupine(h); !legal || r.Verdict != checker.Valid {
					b.Fatal(legal, r)
				}
				inPython, inGo = append(inPython, between.Sub(began)), append(inGo, time.Since(between))
			}
			b.Logf("%v; Porcupine %v", inPython, inGo)
			speed.AtMost(b, "a model in Python with "+name, allowedRatio, speed.MedianRatio(inPython, inGo), "times-porcupine")
		})
	}
}

func TestTheSeedDeterminesTheOperations(t *testing.T) {
	scope.Slow(t)
	first, again, other := ticketsProgram(t, 1).First, ticketsProgram(t, 1).First, ticketsProgram(t, 2).First
	if !reflect.DeepEqual(first, again) || reflect.DeepEqual(first.Ops, other.Ops) {
		t.Error("want the same operations for the same seed only")
	}
}

// runTickets runs the program, whose store is its own memory, without naming a workload.
func runTickets(t *testing.T, mistake, concurrency string) (faultline.Lab, faultline.Run, error) {
	t.Helper()
	lab := toyLab(t)
	lab.Workloads = append(lab.Workloads, custom.Workload())
	run, err := lab.Run(t.Context(), faultline.Test{
		System: toyFile(t, "", toyRegisters), Client: ticketsCommand(t) + " " + mistake, Nodes: 1, Concurrency: concurrency,
		Nemesis: "none", Time: 1500 * time.Millisecond, Rate: -1, Options: map[string]string{"min-overlap": "0"},
	}.WithSeed(0))
	return lab, run, err
}

func TestAWrongModelIsAnErrorAndTheHistoryStays(t *testing.T) {
	scope.Slow(t)
	for mistake, want := range map[string]string{"raises": "tickets.py:29: KeyError(", "guesses": "not deterministic"} {
		lab, run, err := runTickets(t, mistake, "1")
		if !errors.Is(err, faultline.ErrInput) || !strings.Contains(err.Error(), want) || run.Verdict != checker.Unknown {
			t.Fatalf("%s: got %v, %v; want bad input with %q", mistake, run, err, want)
		}
		checked, err := recorded.Check(t.Context(), lab, run.Folder, recorded.Options{Client: ticketsCommand(t)})
		if err != nil || checked.Run.Checks[0].Verdict != checker.Valid {
			t.Errorf("%s: with the corrected model, got %v, %v", mistake, checked.Result, err)
		}
	}
	if _, _, err := runTickets(t, "draws-nothing", "1"); !errors.Is(err, faultline.ErrInput) {
		t.Errorf("a generator without operations: got %v", err)
	}
	if _, run, err := runTickets(t, "counts-from-one", "2"); err != nil || run.Anomalies[0].Name != usermodel.Mismatch {
		t.Errorf("an adapter that does not fit the model: got %v, %v", run, err)
	}
}

func TestAStoredRunIsDrawnButNotJudgedWithoutItsProgram(t *testing.T) {
	scope.Slow(t)
	lab, run, err := runTickets(t, "", "2") // each program has its own memory, so they contradict each other
	if err != nil || run.Verdict != checker.Invalid || run.Anomalies[0].Name != "nonlinearizable" {
		t.Fatalf("got %v, %v", run, err)
	}
	page := unpackDrawings(t, filepath.Join(run.Folder, rundir.IndexFile))
	if !bytes.Contains(page, []byte("fits your model")) || !bytes.Contains(page, []byte("take 2 → ")) {
		t.Error("Porcupine's page lacks the model's steps")
	}
	t.Setenv("PATH", "")
	checked, err := recorded.Check(t.Context(), lab, run.Folder, recorded.Options{})
	if err != nil || checked.Result.Verdict != checker.Unknown || !strings.Contains(checked.Result.Reason, "--client") {
		t.Errorf("got %v, %v", checked.Result, err)
	}
}
