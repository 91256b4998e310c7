package locks_test

import (
	"cmp"
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	tc "github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/network"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/faultlinetc"
)

// A mutex is one client, with the session of its lock. Closing the session removes the lock's key.
type mutex struct {
	*clientv3.Client

	session  *concurrency.Session
	revision int64
}

// The revision of a grant is its fencing token. With the default promise, a paused holder would fail the tests.
var etcdMutex = faultlinetc.Lock[*mutex]{
	Promise: "fenced-data",
	Token:   func(m *mutex) int64 { return m.revision },
	Renews:  true,
	Connect: func(_ context.Context, s faultlinetc.Servers) (*mutex, error) {
		client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(s["etcd"].Address, ","), Logger: zap.NewNop()})
		return &mutex{Client: client}, err
	},
	Acquire: func(ctx context.Context, m *mutex, h faultlinetc.Hold) (_ bool, err error) {
		m.session, err = concurrency.NewSession(m.Client, concurrency.WithContext(ctx), concurrency.WithTTL(int(h.TTL.Seconds())))
		if err != nil {
			return false, err
		}
		lock := concurrency.NewMutex(m.session, h.Key)
		if err := lock.TryLock(ctx); err != nil {
			_ = m.session.Close() // if this fails, the lease ends by itself
			if errors.Is(err, concurrency.ErrLocked) {
				return false, nil
			}
			return false, err
		}
		context.AfterFunc(m.session.Ctx(), h.Lost)
		m.revision = lock.Header().GetRevision()
		return true, nil
	},
	Release: func(_ context.Context, m *mutex, _ faultlinetc.Hold) error { return m.session.Close() },
}

func TestEtcdMutex(t *testing.T) {
	faultlinetc.Hunt(t, etcdMutex, startEtcd(t)...)
}

func TestEtcdMutexUnderPartitions(t *testing.T) {
	faultlinetc.Run(t, etcdMutex, faultline.Test{Nemesis: "partition,pause:clients"}, startEtcd(t)...)
}

func startEtcd(t *testing.T) (members []faultlinetc.Store) {
	net, err := network.New(t.Context())
	require.NoError(t, err)
	tc.CleanupNetwork(t, net)
	for _, name := range []string{"a", "b", "c"} {
		member, err := tc.Run(t.Context(), cmp.Or(os.Getenv("ETCD_IMAGE"), "quay.io/coreos/etcd:v3.6.0"),
			network.WithNetwork([]string{name}, net), tc.WithEntrypoint("etcd", "--name="+name, "--data-dir=/data/etcd",
				"--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://"+name+":2379",
				"--listen-peer-urls=http://0.0.0.0:2380", "--initial-advertise-peer-urls=http://"+name+":2380",
				"--initial-cluster=a=http://a:2380,b=http://b:2380,c=http://c:2380"),
			faultlinetc.WithDisk("/data"))
		tc.CleanupContainer(t, member, tc.StopTimeout(0))
		require.NoError(t, err)
		members = append(members, faultlinetc.Store{Container: member, System: etcd.System()})
	}
	return members
}
