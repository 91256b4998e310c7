package usermodels

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/anishathalye/porcupine"
)

// queueCapacity is small, because the possible orders of the waiting jobs multiply with their number.
const queueCapacity = 4

type queueInput struct {
	Enqueue bool
	Job     int
}

type queueOutput struct {
	OK      bool // false if the queue was full or empty
	Job     int
	Unknown bool
}

// queue is a bounded FIFO queue of unique jobs. Only later dequeues reveal the order of concurrent enqueues.
func queue() Subject {
	return Subject{
		Name: "queue", Default: defaultShape(4), UnknownOutput: queueOutput{Unknown: true},
		Model: porcupine.Model{
			Init:  func() any { return []int{} },
			Step:  stepQueue,
			Equal: func(a, b any) bool { return slices.Equal(a.([]int), b.([]int)) },
			DescribeOperation: func(input, output any) string {
				if in := input.(queueInput); in.Enqueue {
					return fmt.Sprintf("enqueue(%d) -> %t", in.Job, output.(queueOutput).OK)
				}
				return fmt.Sprintf("dequeue() -> %+v", output)
			},
		},
		request: requestQueue, serve: serveQueue, corrupt: deliverTwice,
	}
}

func stepQueue(state, input, output any) (bool, any) {
	jobs, in, out := state.([]int), input.(queueInput), output.(queueOutput)
	switch {
	case in.Enqueue && len(jobs) == queueCapacity, !in.Enqueue && len(jobs) == 0:
		return !out.OK, state
	case in.Enqueue:
		return out.Unknown || out.OK, append(slices.Clone(jobs), in.Job)
	default:
		return out.Unknown || out.OK && out.Job == jobs[0], jobs[1:]
	}
}

func requestQueue(r *rand.Rand, id int, _ porcupine.Operation) any {
	if r.IntN(2) == 0 {
		return queueInput{Enqueue: true, Job: id}
	}
	return queueInput{}
}

func serveQueue() func(any) any {
	jobs := make(chan int, queueCapacity)
	return func(input any) any {
		in := input.(queueInput)
		switch {
		case in.Enqueue && len(jobs) < cap(jobs):
			jobs <- in.Job
			return queueOutput{OK: true}
		case !in.Enqueue && len(jobs) > 0:
			return queueOutput{OK: true, Job: <-jobs}
		default:
			return queueOutput{}
		}
	}
}

// deliverTwice answers a dequeue with a job that an earlier dequeue has received.
func deliverTwice(op porcupine.Operation, earlier []porcupine.Operation) any {
	if op.Input.(queueInput).Enqueue {
		return nil
	}
	for _, other := range earlier {
		if !other.Input.(queueInput).Enqueue && other.Output.(queueOutput).OK {
			return other.Output
		}
	}
	return nil
}
