package zookeeper

import (
	"bufio"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients/internal/apitest"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
	"github.com/faultline-dev/faultline/workloads/api/dataapi"
)

// opCodes has the names in ZooDefs.OpCode of ZooKeeper 3.9.5.
const opCodes = `notification create delete exists getData setData getACL setACL getChildren sync ping
	getChildren2 check multi create2 reconfig checkWatches removeWatches createContainer deleteContainer
	createTTL multiRead auth setWatches sasl getEphemerals getAllChildrenNumber setWatches2 addWatch whoAmI
	createSession closeSession error`

func TestAPIHasEveryOpcode(t *testing.T) {
	for _, minor := range []int{5, 9} {
		apitest.Reference(t, describeAPI(minor), strings.Fields(opCodes))
	}
}

// miscounting is a server that sends an event and `replies` replies for each sync.
func miscounting(replies int) func(net.Conn) {
	return func(conn net.Conn) {
		l := link{conn, bufio.NewReader(conn)}
		if _, err := l.receive(); err != nil || l.send(record(nil).int32(0).int32(4000).int64(1).text("password")) != nil {
			return
		}
		for f, err := l.receive(); err == nil; f, err = l.receive() {
			xid, n := f.int32(), 1
			if f.int32() == opSync {
				n = replies
				_ = l.send(record(nil).int32(xidEvent).int64(0).int32(0))
			}
			for range n {
				_ = l.send(record(nil).int32(xid).int64(0).int32(0))
			}
		}
	}
}

func TestAPICountsReplies(t *testing.T) {
	for replies := range 3 {
		target := clienttest.Fake(t, clienttest.Kit{System: System()}, miscounting(replies))
		target.Timeout = time.Minute
		c := &Client{further: &further{target: target}}
		var answer dataapi.Answer
		calls := []call{{op: opPing}, {op: opAuth}, {op: opSync, path: "/a"}, {op: opPing}, {op: opCloseSession}}
		if err := c.sendSession(t.Context(), "/s", calls, &answer); err != nil || answer.Surplus != replies-1 {
			t.Errorf("%d replies: %+v, %v", replies, answer, err)
		}
	}
}
