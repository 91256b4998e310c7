package clienttest

import (
	"context"
	"reflect"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
)

// LogClient is the interface of clients with append-only logs.
type LogClient interface {
	Send(ctx context.Context, key string, value int64) (history.Reply, error)
	Assign(ctx context.Context, keys []string) error
	Poll(ctx context.Context) (history.Reply, error)
	Lag(ctx context.Context) (history.Reply, error)
}

// Log tests the logs of a system, without faults. open returns a new session with any node.
func Log(t *testing.T, open func() (clients.Client, error)) {
	t.Helper()
	producer, consumer := opened(t, open).(LogClient), opened(t, open).(LogClient)
	offsets, last := map[int64]int64{}, map[string]int64{}
	send := func(key string, value int64) {
		t.Helper()
		r, err := producer.Send(t.Context(), key, value)
		offset, ok := r.Value.(int64)
		if before, known := last[key]; err != nil || !ok || known && offset <= before {
			t.Fatalf("sent %d to %s after offset %d: %v, %v", value, key, before, r.Value, err)
		}
		offsets[value], last[key] = offset, offset
	}
	assign := func(keys ...string) {
		t.Helper()
		if err := consumer.Assign(t.Context(), keys); err != nil {
			t.Fatal(err)
		}
	}
	// polls reads all remaining messages and compares them with want.
	polls := func(want map[string][]int64) {
		t.Helper()
		got := map[string][]int64{}
		for {
			lag, err := Retry(func() (history.Reply, error) { return consumer.Lag(t.Context()) })
			if err != nil {
				t.Fatal(err)
			}
			left := int64(0)
			for _, n := range lag.Value.(map[string]any) {
				left += n.(int64)
			}
			if left == 0 {
				break
			}
			r, err := Retry(func() (history.Reply, error) { return consumer.Poll(t.Context()) })
			if err != nil {
				t.Fatal(err)
			}
			for k, list := range r.Value.(map[string]any) {
				for _, pair := range list.([]any) {
					offset, value := pair.([]any)[0].(int64), pair.([]any)[1].(int64)
					if offsets[value] != offset {
						t.Errorf("value %d has offset %d, but send returned %d", value, offset, offsets[value])
					}
					got[k] = append(got[k], value)
				}
			}
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("polled %v, want %v", got, want)
		}
	}
	assign("log-a", "log-b")
	polls(map[string][]int64{})
	for v := range int64(250) { // too many for a single poll
		send("log-a", v+1)
	}
	send("log-b", 251)
	first := make([]int64, 250)
	for i := range first {
		first[i] = int64(i + 1)
	}
	polls(map[string][]int64{"log-a": first, "log-b": {251}})
	send("log-a", 252)
	assign("log-a") // keeps its position
	polls(map[string][]int64{"log-a": {252}})
	assign("log-a", "log-b") // begins log-b at its start
	polls(map[string][]int64{"log-b": {251}})
}
