package etcd

import (
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

func TestWhichTransactionsCanSplitTheMembers(t *testing.T) {
	read := func(revision int64) *pb.RequestOp {
		return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Revision: revision}}}
	}
	nested := func(ops ...*pb.RequestOp) *pb.RequestOp {
		return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Failure: ops}}}
	}
	put := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{}}}
	for name, c := range map[string]struct {
		branch []*pb.RequestOp
		want   bool
	}{
		"an old read and a put":        {[]*pb.RequestOp{put, read(1)}, true},
		"an old read and a nested put": {[]*pb.RequestOp{read(1), nested(put)}, true},
		"a current read":               {[]*pb.RequestOp{put, read(0)}, false},
		"a nested old read":            {[]*pb.RequestOp{put, nested(read(1))}, false},
		"no write":                     {[]*pb.RequestOp{read(1), nested(read(0))}, false},
	} {
		if got := readsAndWrites(c.branch); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
	for err, want := range map[error]bool{
		rpctypes.ErrGRPCCompacted: true, rpctypes.ErrGRPCFutureRev: true,
		rpctypes.ErrGRPCLeaseNotFound: false, nil: false,
	} {
		if got := refusesRevision(err); got != want {
			t.Errorf("%v: got %v", err, got)
		}
	}
}
