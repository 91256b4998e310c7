package usermodels

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"

	"github.com/anishathalye/porcupine"
)

type etcdRequest struct {
	Type             string // get, put, delete, or txn, which puts if the key still has the expected revision
	Key, Value       string
	ExpectedRevision int64
}

type etcdValue struct {
	Value       string
	ModRevision int64
}

type etcdResponse struct {
	Revision         int64
	Found            etcdValue
	Changed, Unknown bool
}

type etcdState struct {
	Revision  int64
	KeyValues map[string]etcdValue
}

func newEtcdState() *etcdState {
	return &etcdState{Revision: 1, KeyValues: map[string]etcdValue{}}
}

// apply changes the state in place, and returns the response that etcd would give.
func (s *etcdState) apply(request etcdRequest) etcdResponse {
	current, exists := s.KeyValues[request.Key]
	switch {
	case request.Type == "put", request.Type == "txn" && current.ModRevision == request.ExpectedRevision:
		s.Revision++
		s.KeyValues[request.Key] = etcdValue{Value: request.Value, ModRevision: s.Revision}
	case request.Type == "delete" && exists:
		s.Revision++
		delete(s.KeyValues, request.Key)
	default:
		return etcdResponse{Revision: s.Revision, Found: current}
	}
	return etcdResponse{Revision: s.Revision, Changed: true}
}

// etcd is a store whose keys share one revision, so it cannot be partitioned. It is inspired by tests/robustness/model
// of etcd-io/etcd, where a step also copies the state, computes the expected response and compares it.
func etcd() Subject {
	return Subject{
		Name: "etcd", Default: defaultShape(8), UnknownOutput: etcdResponse{Unknown: true},
		Model: porcupine.Model{
			Init: func() any { return newEtcdState() },
			Step: func(state, input, output any) (bool, any) {
				old, response := state.(*etcdState), output.(etcdResponse)
				next := &etcdState{Revision: old.Revision, KeyValues: maps.Clone(old.KeyValues)}
				expected := next.apply(input.(etcdRequest))
				return response.Unknown || response == expected, next
			},
			Equal:             reflect.DeepEqual,
			DescribeOperation: func(input, output any) string { return fmt.Sprintf("%+v -> %+v", input, output) },
		},
		request: requestEtcd,
		serve: func() func(any) any {
			state := newEtcdState()
			return func(input any) any { return state.apply(input.(etcdRequest)) }
		},
		corrupt: staleEtcdGet,
	}
}

func requestEtcd(r *rand.Rand, id int, last porcupine.Operation) any {
	value := fmt.Sprint("v", id)
	if previous, _ := last.Input.(etcdRequest); previous.Type == "get" && r.IntN(2) == 0 {
		seen := last.Output.(etcdResponse).Found
		return etcdRequest{Type: "txn", Key: previous.Key, Value: value, ExpectedRevision: seen.ModRevision}
	}
	key := fmt.Sprint("key", r.IntN(10))
	switch choice := r.IntN(10); {
	case choice < 6:
		return etcdRequest{Type: "get", Key: key}
	case choice < 9:
		return etcdRequest{Type: "put", Key: key, Value: value}
	default:
		return etcdRequest{Type: "delete", Key: key}
	}
}

// staleEtcdGet answers a get from an old revision, as a lagging member would.
func staleEtcdGet(op porcupine.Operation, earlier []porcupine.Operation) any {
	if op.Input.(etcdRequest).Type != "get" {
		return nil
	}
	isRead := func(other porcupine.Operation) bool { return other.Input == op.Input }
	isWrite := func(other porcupine.Operation) bool { return other.Output.(etcdResponse).Changed }
	return staleOutput(earlier, isRead, isWrite)
}
