package etcd

import (
	"context"
	"net"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history/replies"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
)

// views is a member at which the comparison and the two reads of a transaction each see their own revision of a key.
type views struct {
	pb.UnimplementedKVServer

	revisions [3]int64
}

func (v *views) Txn(_ context.Context, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	response := &pb.TxnResponse{Header: &pb.ResponseHeader{}, Succeeded: v.revisions[0] < r.GetCompare()[0].GetModRevision()}
	for _, revision := range v.revisions[1:] {
		found := &pb.RangeResponse{}
		if revision > 0 {
			found.Kvs = []*mvccpb.KeyValue{{Value: []byte("7"), ModRevision: revision}}
		}
		response.Responses = append(response.Responses, &pb.ResponseOp{Response: &pb.ResponseOp_ResponseRange{ResponseRange: found}})
	}
	return response, nil
}

func TestAllPartsOfAReadMustSeeOneRevision(t *testing.T) {
	t.Parallel()
	const late = lookAhead + 1
	for revisions, impossible := range map[[3]int64]bool{
		{0, 0, 0}: false, {late, late, late}: false, {0, late, late}: true, {late, late, late + 1}: true,
	} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		s := grpc.NewServer()
		pb.RegisterKVServer(s, &views{revisions: revisions})
		go func() { _ = s.Serve(l) }()
		t.Cleanup(s.Stop)
		kit := clienttest.Kit{System: System(), Options: map[string]string{"form": "transaction", "check-replies": "true"}}
		c, err := Open(t.Context(), clienttest.At(t, kit, l.Addr().String(), clients.Access{}))
		if err != nil {
			t.Fatal(err)
		}
		r, err := c.Read(t.Context(), "k")
		_ = c.Close()
		if replies.IsImpossible(err) != impossible || !impossible && (err != nil || r.Version != revisions[1]) {
			t.Errorf("the revisions %v: got %+v, %v", revisions, r, err)
		}
	}
}
