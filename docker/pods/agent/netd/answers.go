package netd

import (
	"context"
	"encoding/json"
	"io"
	"sync"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

// answerForward answers an OpForward request.
func answerForward(ctx context.Context, q agent.Request) agent.Response {
	r := agent.Response{N: q.N}
	var err error
	if r.Body, err = agent.Forward(ctx, q.ID, q.Key, q.Body); err != nil {
		r.Error = err.Error()
	}
	return r
}

// answers writes responses to the harness; it is safe for concurrent use.
type answers struct {
	mu  sync.Mutex
	out io.Writer
}

func (l *answers) write(r agent.Response) error {
	b, err := json.Marshal(r)
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	_, err = l.out.Write(append(b, '\n'))
	return err
}
