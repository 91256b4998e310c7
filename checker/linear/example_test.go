package linear_test

import (
	"context"
	"fmt"
	"sync"

	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// Check a history that faultline, Jepsen or Porcupine recorded.
func ExampleCheck() {
	h, err := history.ReadFile("../testdata/history.edn")
	if err != nil {
		fmt.Println(err)
		return
	}
	result := linear.Check(context.Background(), h, model.CASRegister())
	fmt.Println(result)
	// Output: invalid: stale-read on x: process 1 read 24 at 0.010 s, but the value 25 had replaced it 3 ms before that request began.
}

// Record and check the operations of your own goroutines.
func ExampleCheck_goroutines() {
	var store sync.Map
	rec := history.NewRecorder()
	var workers sync.WaitGroup
	for worker := range 4 {
		workers.Go(func() {
			for i := range 100 {
				value := 100*worker + i
				op := rec.Invoke(worker, "write", "x", value)
				store.Store("x", value)
				op.Return(nil, nil)

				op = rec.Invoke(worker, "read", "x", nil)
				read, _ := store.Load("x")
				op.Return(read, nil)
			}
		})
	}
	workers.Wait()
	result := linear.Check(context.Background(), rec.History(), model.Register())
	fmt.Println(result)
	// Output: valid
}

// A Stream checks during the run.
func ExampleStream() {
	s := linear.NewStream(0)
	s.Add(history.Event{Time: 0, Process: 0, Type: history.Invoke, F: "write", Key: "x", Value: int64(1)})
	s.Add(history.Event{Time: 1, Process: 0, Type: history.OK, F: "write", Key: "x", Value: int64(1)})
	s.Add(history.Event{Time: 2, Process: 1, Type: history.Invoke, F: "read", Key: "x"})
	s.Add(history.Event{Time: 3, Process: 1, Type: history.OK, F: "read", Key: "x", Value: int64(2)})
	verdict, anomaly, _ := s.End()
	fmt.Println(verdict, anomaly.Ops)
	// Output: invalid [2]
}
