package netd

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/florianl/go-nfqueue/v2"
)

// trapNumber is the number of the NFQUEUE whose packets a trap sees.
const trapNumber = 9

// A trapQueue shows the TCP packets between this node and the others to a trap.
type trapQueue struct {
	nf     *nfqueue.Nfqueue
	cancel context.CancelFunc
	trap   atomic.Pointer[trap] // nil lets all packets pass
}

// setTrap replaces the trap, which may be nil. It opens the queue for the first one.
func (r *nftRules) setTrap(t *trap) (err error) {
	if r.traps == nil && t == nil {
		return nil
	}
	if r.traps == nil {
		r.traps, err = openTrapQueue()
	}
	if err != nil {
		return fmt.Errorf("cannot see packets in user space: %w", err)
	}
	r.traps.trap.Store(t)
	return nil
}

func openTrapQueue() (*trapQueue, error) {
	// With GSO, one write of a server stays one packet, whatever the network's MTU is.
	nf, err := nfqueue.Open(&nfqueue.Config{
		NfQueue: trapNumber, MaxQueueLen: maxHeld, Copymode: nfqueue.NfQnlCopyPacket, MaxPacketLen: 0xffff,
		Flags: nfqueue.NfQaCfgFlagFailOpen | nfqueue.NfQaCfgFlagGSO,
	})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	q := &trapQueue{nf: nf, cancel: cancel}
	if err := listenTo(ctx, nf, q.receive); err != nil {
		q.close()
		return nil, err
	}
	return q, nil
}

func (q *trapQueue) close() {
	q.cancel()
	_ = q.nf.Close()
}

// receive decides on one packet. If a verdict is lost, TCP sends the packet again.
func (q *trapQueue) receive(a nfqueue.Attribute) int {
	if a.PacketID == nil {
		return 0
	}
	t := q.trap.Load()
	if t == nil || a.Payload == nil {
		_ = q.nf.SetVerdict(*a.PacketID, nfqueue.NfAccept)
		return 0
	}
	passes, springs := t.see(*a.Payload)
	switch len(passes) {
	case 0:
		_ = q.nf.SetVerdict(*a.PacketID, nfqueue.NfDrop)
	case len(*a.Payload):
		_ = q.nf.SetVerdict(*a.PacketID, nfqueue.NfAccept)
	default:
		_ = q.nf.SetVerdictWithOption(*a.PacketID, nfqueue.NfAccept, nfqueue.WithAlteredPacket(passes))
	}
	if springs {
		_, _ = resetConnections(t.peers) // without resets, the node is still cut off
	}
	return 0
}
