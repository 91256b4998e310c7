package gate

import "time"

const (
	// noticeTime is how long a client gets to notice that its caller has given up, and again to clean up in the
	// background. Some drivers ignore the caller until they have their reply, so they need all of this time.
	noticeTime = 50 * time.Millisecond
	// lateReplyMax ends the wait for the reply to a request that blocks, and for a cleanup that never ends.
	lateReplyMax = time.Second
)

// giveUp cancels a client's operation while its latest request, or the reply to that, is held. Then it delivers the
// message, and waits for its effect.
func (p *play) giveUp(c *client) {
	p.mu.Lock()
	b := c.last()
	p.gaveUp[b.at.Client] = true
	p.mu.Unlock()
	held := b.catch
	if b.lateReply != nil {
		held = b.lateReply
		p.await(lateReplyMax, func() bool { return b.replies > 0 })
	}
	c.Cancel()
	p.await(noticeTime, func() bool { return c.ended })
	held.Deliver()
	delivered := time.Now()
	p.await(lateReplyMax, func() bool {
		isQuiet := min(time.Since(delivered), time.Since(p.lastTraffic)) >= noticeTime
		return !b.inFlight() && (!c.ended || isQuiet)
	})
}

// await waits until done returns true, but at most for the given time. It calls done with the gate's lock held.
func (p *play) await(most time.Duration, done func() bool) {
	for began := time.Now(); time.Since(began) < most; p.sleep(quietFor) {
		p.mu.Lock()
		isDone := done()
		p.mu.Unlock()
		if isDone {
			return
		}
	}
}
