package clientprogram

import (
	"context"
	"encoding/json"
	"fmt"
	"time"
)

// candidacy is the value of operations on elections.
type candidacy struct {
	Candidate string  `json:"candidate"`
	TTL       float64 `json:"ttl,omitempty"`  // in seconds
	Wait      float64 `json:"wait,omitempty"` // in seconds
}

// elector implements election.Elector.
type elector struct{ *Client }

func (c elector) Campaign(ctx context.Context, key, candidate string, ttl, wait time.Duration) (int64, error) {
	r, err := c.Call(ctx, "campaign", key, candidacy{candidate, ttl.Seconds(), wait.Seconds()})
	term, _ := r.Value.(int64)
	if err != nil {
		return 0, err
	}
	if r.Value != nil && term <= 0 {
		return 0, c.mistake(fmt.Errorf("campaign: expected a positive term, or null while the candidate waits, found %s", excerpt(r.Raw)))
	}
	return term, nil
}

func (c elector) Proclaim(ctx context.Context, key, candidate string) (bool, error) {
	r, err := c.Call(ctx, "proclaim", key, candidacy{Candidate: candidate})
	leads, ok := r.Value.(bool)
	if err == nil && !ok {
		return false, c.mistake(fmt.Errorf("proclaim: expected true or false, found %s", excerpt(r.Raw)))
	}
	return leads, err
}

func (c elector) Resign(ctx context.Context, key, candidate string) error {
	_, err := c.Call(ctx, "resign", key, candidacy{Candidate: candidate})
	return err
}

func (c elector) Candidates(ctx context.Context, key string) (map[int64]string, error) {
	r, err := c.Call(ctx, "candidates", key, nil)
	if err != nil {
		return nil, err
	}
	var pairs [][]json.RawMessage
	names, ok := map[int64]string{}, json.Unmarshal(r.Raw, &pairs) == nil
	for _, pair := range pairs {
		var name string
		if ok = ok && len(pair) == 2 && json.Unmarshal(pair[1], &name) == nil; ok {
			term, _ := Decode(pair[0]).(int64)
			names[term], ok = name, term > 0
		}
	}
	if !ok {
		return nil, c.mistake(fmt.Errorf("candidates: expected a list of pairs [term, candidate], found %s", excerpt(r.Raw)))
	}
	return names, nil
}
