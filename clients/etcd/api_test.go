package etcd

import (
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/faultline-dev/faultline/clients/internal/apitest"
	"github.com/faultline-dev/faultline/workloads/api/dataapi"
)

func TestAPIHasEveryMethod(t *testing.T) {
	reference := []string{"RangeStream"} // since 3.7
	services := new(pb.PutRequest).ProtoReflect().Descriptor().ParentFile().Services()
	for i := range services.Len() {
		methods := services.Get(i).Methods()
		for j := range methods.Len() {
			reference = append(reference, string(methods.Get(j).Name()))
		}
	}
	apitest.Reference(t, describeAPI(), reference)
}

func putAndRead(revision int64) *pb.TxnRequest {
	put := &pb.PutRequest{Key: []byte("a"), Value: []byte("1"), Lease: 2}
	read := &pb.RangeRequest{Key: []byte("b"), RangeEnd: []byte("z"), Revision: revision}
	return &pb.TxnRequest{Success: []*pb.RequestOp{
		{Request: &pb.RequestOp_RequestPut{RequestPut: put}},
		{Request: &pb.RequestOp_RequestRange{RequestRange: read}},
	}}
}

func TestAPIRequestsStayInTheirSpace(t *testing.T) {
	b := binding{space: "s-", writes: []int64{10, 25, 40}}
	for drawn, want := range map[int64]int64{0: 0, 1: 1, newest: 40, newest - 1: 25, newest - 4: 8, newest + 1: 41} {
		original := putAndRead(drawn)
		ops := b.bind(original).(*pb.TxnRequest).Success
		put, read := ops[0].GetRequestPut(), ops[1].GetRequestRange()
		keys := string(slices.Concat(put.Key, read.Key, read.RangeEnd))
		if keys != "s-as-bs-z" || put.Lease != leaseBase("s-")+2 || read.Revision != want {
			t.Errorf("revision %d: %v", drawn, ops)
		}
		if original.String() != putAndRead(drawn).String() {
			t.Errorf("bind has changed the request to %v", original)
		}
	}
}

func TestAPIText(t *testing.T) {
	text := func(r *pb.TxnRequest) string {
		return strings.Join(requestText(dataapi.Request{Name: "Txn", Body: call{"KV", r}}), "\n")
	}
	flat := putAndRead(newest - 2)
	want := readRevision + "\netcdctl txn <<EOF\n\nput a \"1\" --lease=2\nget b z --rev=$((R-2))\n\n\nEOF"
	if got := text(flat); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	nested := &pb.TxnRequest{Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestTxn{RequestTxn: flat}}}}
	if got := text(nested); !strings.Contains(got, "/v3/kv/txn") || !strings.Contains(got, `"revision":"$((R-2))"`) {
		t.Errorf("got\n%s", got)
	}
}

func TestAPICountsResults(t *testing.T) {
	var s sender
	one := &pb.ResponseOp{Response: &pb.ResponseOp_ResponsePut{ResponsePut: &pb.PutResponse{}}}
	wrote := s.inspect(putAndRead(0), &pb.TxnResponse{Succeeded: true, Responses: []*pb.ResponseOp{one}})
	if !wrote || s.answer.Surplus != -1 {
		t.Errorf("wrote %v, %+v", wrote, s.answer)
	}
}
