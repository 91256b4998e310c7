package etcd

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/forms"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads/session/sessionuse"
)

var (
	_ sessionuse.User  = (*Client)(nil)
	_ sessionuse.Racer = (*Client)(nil)
)

// The requests that need a lease, or one of its keys.
const (
	usePut        = "put"
	usePutInTxn   = "put-in-txn"
	usePutNested  = "put-in-nested-txn"
	useRevoke     = "revoke"
	useGuardedPut = "guarded-put"
	useKeepAlive  = "keep-alive"
	useTimeToLive = "time-to-live"
	useLeases     = "list-leases"
)

// SessionRequests implements sessionuse.User.
func (*Client) SessionRequests() []sessionuse.Request {
	return []sessionuse.Request{
		{Name: usePut, Kind: sessionuse.Write},
		{Name: usePutInTxn, Kind: sessionuse.Write},
		{Name: usePutNested, Kind: sessionuse.Write},
		{Name: useRevoke, Kind: sessionuse.Write},
		{Name: useGuardedPut, Kind: sessionuse.Guarded},
		{Name: useKeepAlive, Kind: sessionuse.Read},
		{Name: useTimeToLive, Kind: sessionuse.Passive},
		{Name: useLeases, Kind: sessionuse.Passive},
	}
}

// UseSession implements sessionuse.User.
func (c *Client) UseSession(ctx context.Context, session any, u sessionuse.Use) (a sessionuse.Answer, err error) {
	id, ok := session.(clientv3.LeaseID)
	if !ok {
		return a, history.Definite(fmt.Errorf("etcd: %T is not a lease", session))
	}
	scratch := u.Key + "~used"
	switch u.Name {
	case usePut:
		a.Accepted, err = c.putWithLease(ctx, forms.Alone, scratch, id)
	case usePutInTxn:
		a.Accepted, err = c.putWithLease(ctx, forms.Transaction, scratch, id)
	case usePutNested:
		a.Accepted, err = c.putWithLease(ctx, nested, scratch, id)
	case useRevoke:
		a.Accepted, err = c.CloseSession(ctx, id)
	case useGuardedPut: // Mutex.IsOwner and Election.Proclaim have the same condition
		owns := clientv3.Compare(clientv3.CreateRevision(entriesPrefix(u.Key)+u.Entry), "=", u.Created)
		var r *clientv3.TxnResponse
		r, err = c.txn(ctx, c.txnForm(), true, []clientv3.Cmp{owns}, []clientv3.Op{clientv3.OpPut(scratch, "")}, nil)
		a.Accepted = err == nil && r.Succeeded
	default:
		if a, err = c.askAboutLease(ctx, id, u); err != nil {
			return sessionuse.Answer{}, history.Definite(err) // no such request changes a key
		}
	}
	return a, err
}

// CloseAmid implements sessionuse.Racer. It also renews the lease meanwhile, which must not bring it back.
func (c *Client) CloseAmid(ctx context.Context, session any, key string, names []string) (alive bool, err error) {
	id, ok := session.(clientv3.LeaseID)
	if !ok {
		return false, history.Definite(fmt.Errorf("etcd: %T is not a lease", session))
	}
	racing := []<-chan error{clients.Go(func() error {
		_, _, err := c.RenewSession(ctx, id)
		return err
	})}
	for _, name := range names {
		racing = append(racing, clients.Go(func() error {
			_, err := c.putWithLease(ctx, c.style.Next(), entriesPrefix(key)+name, id)
			return err
		}))
	}
	runtime.Gosched() // otherwise the revoke would almost always be sent first
	alive, err = c.CloseSession(ctx, id)
	for _, ended := range racing {
		<-ended //nolint:errcheck // any result is allowed, and later lists show what has remained
	}
	return alive, err
}

func (c *Client) putWithLease(ctx context.Context, form, key string, id clientv3.LeaseID) (accepted bool, err error) {
	_, _, err = c.single(ctx, form, true, clientv3.OpPut(key, "", clientv3.WithLease(id)))
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return false, nil
	}
	return err == nil, err
}

// askAboutLease sends a request that does not go through the log. The revision in its answer can be
// newer than the rest of the answer, so askAboutLease reads the member's revision first.
func (c *Client) askAboutLease(ctx context.Context, id clientv3.LeaseID, u sessionuse.Use) (a sessionuse.Answer, err error) {
	if _, a.Version, err = c.single(ctx, forms.Alone, false, clientv3.OpGet(readyKey, clientv3.WithSerializable())); err != nil {
		return a, err
	}
	leases := pb.NewLeaseClient(c.driver.ActiveConnection()) // the driver's own methods would retry
	switch u.Name {
	case useKeepAlive:
		_, a.Accepted, err = c.RenewSession(ctx, id)
	case useLeases:
		err = c.do(ctx, false, func(ctx context.Context) error {
			r, err := leases.LeaseLeases(ctx, &pb.LeaseLeasesRequest{})
			a.Accepted = slices.ContainsFunc(r.GetLeases(), func(l *pb.LeaseStatus) bool { return l.GetID() == int64(id) })
			return err
		})
	case useTimeToLive:
		err = c.do(ctx, true, func(ctx context.Context) error {
			r, err := leases.LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: int64(id), Keys: true})
			if err != nil {
				return err
			}
			return noteTimeToLive(&a, r, entriesPrefix(u.Key))
		})
	default:
		err = fmt.Errorf("etcd: unknown request %q", u.Name)
	}
	return a, err
}

// errNoTimers is the error of an answer from a member that does not count leases down. Older releases give
// such answers while the leader changes, with a TTL of centuries. The member may then be behind.
var errNoTimers = errors.New("the member that has answered does not time leases")

// noteTimeToLive adds a response to the answer. The names of entries follow the prefix in their keys.
func noteTimeToLive(a *sessionuse.Answer, r *pb.LeaseTimeToLiveResponse, prefix string) error {
	if r.GetTTL() > longTTL {
		return errNoTimers
	}
	if a.Accepted = r.GetGrantedTTL() > 0; !a.Accepted { // the TTL is also -1 shortly after a lease has run out
		return nil
	}
	a.Left, a.Entries = time.Duration(max(0, r.GetTTL()))*time.Second, []string{}
	for _, key := range r.GetKeys() {
		a.Entries = append(a.Entries, strings.TrimPrefix(string(key), prefix))
	}
	return nil
}
