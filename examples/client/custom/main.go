// Tickets is a workload of your own: each key of the bundled store hands out numbered tickets.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

type fields = map[string]any

func main() {
	var cluster faultline.Cluster
	faultline.Workload[int64]{
		ByKey: true,             // the keys do not affect each other
		Final: []string{"last"}, // this operation only reads, and each node performs it at the end
		Generate: func(random *faultline.Random) (string, any) {
			if random.IntN(2) == 0 {
				return "take", 1 + random.IntN(3)
			}
			return "last", nil
		},
		// The model returns the next state, and the right result.
		Step: func(last int64, op faultline.Op) (int64, any) {
			if op.F == "take" {
				last += op.Argument.Int()
			}
			return last, last
		},
		Connect: func(c faultline.Cluster) error { cluster = c; return nil },
		Operations: map[string]faultline.Operation{
			"take": func(ctx context.Context, r faultline.Request) (any, error) {
				return ask(ctx, cluster, "add", fields{"key": r.Key, "delta": r.Argument})
			},
			"last": func(ctx context.Context, r faultline.Request) (any, error) {
				return ask(ctx, cluster, "read", fields{"key": r.Key, "reads": cluster.Options["reads"]})
			},
		},
	}.Serve()
}

func ask(ctx context.Context, c faultline.Cluster, path string, request fields) (int64, error) {
	body, err := json.Marshal(request)
	if err != nil {
		return 0, err
	}
	q, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+c.Address+"/v1/"+path, bytes.NewReader(body))
	if err != nil {
		return 0, err
	}
	r, err := http.DefaultClient.Do(q)
	if err != nil {
		return 0, err
	}
	defer r.Body.Close()
	var answer struct {
		Value int64  `json:"value"`
		Error string `json:"error"`
	}
	if err = json.NewDecoder(r.Body).Decode(&answer); err == nil && answer.Error != "" {
		err = errors.New(answer.Error)
	}
	return answer.Value, err
}
