package etcd_test

import (
	"context"
	"os"
	"strconv"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/faultline-dev/faultline/faultlinetc"
	"github.com/faultline-dev/faultline/faultlinetest"
)

func TestObject(t *testing.T) { // fails with READS=serializable
	faultlinetc.Adopt(t, startEtcd(t)...).Test(t, faultlinetest.Object[*clientv3.Client, request, string]{
		Port: 2379,
		Connect: func(_ context.Context, address string) (*clientv3.Client, error) {
			return clientv3.New(clientv3.Config{Endpoints: []string{address}, Logger: zap.NewNop()})
		},
		Next: func(d faultlinetest.Draw) request {
			if d.IntN(2) == 0 {
				return request{Put: true, Value: strconv.Itoa(d.Unique())}
			}
			return request{}
		},
		Do:    perform,
		Model: oneKey,
		Reads: func(r request) bool { return !r.Put },
	})
}

func perform(kv *clientv3.Client, ctx context.Context, r request) (string, error) {
	if r.Put {
		_, err := kv.Put(ctx, "k", r.Value)
		return "", err
	}
	var options []clientv3.OpOption
	if os.Getenv("READS") == "serializable" {
		options = append(options, clientv3.WithSerializable())
	}
	reply, err := kv.Get(ctx, "k", options...)
	if err != nil || len(reply.Kvs) == 0 {
		return "", err
	}
	return string(reply.Kvs[0].Value), nil
}
