package operations

import (
	"fmt"
	"sync/atomic"

	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/clients/wire"
)

// A guard keeps irreversible requests away from the user's own containers.
type guard struct{ refused atomic.Pointer[string] }

func (g *guard) before(next gateway.Tap) gateway.Tap {
	return func(p *gateway.Passage) *gateway.Catch {
		if p.Leader != nil || !wire.Irreversible(p.Message) { // serial runs come first, and have no leaders
			return next(p)
		}
		g.refused.Store(&p.Text)
		dropped := gateway.NewCatch()
		dropped.Reset()
		return dropped
	}
}

// err ends the hunt once a request was refused.
func (g *guard) err() error {
	request := g.refused.Load()
	if request == nil {
		return nil
	}
	err := fmt.Errorf("faultline has stopped the request %q, since it could not undo that in your container; "+
		"send it before the hunt", *request)
	return &clientprogram.ProgramError{Err: err, Fatal: true}
}
