package session

import (
	"context"
	"fmt"

	"github.com/faultline-dev/faultline/checker/sessions"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads/session/sessionuse"
)

const (
	// calmOneIn is the share of the sessions, as its inverse, that do not race. They live a hundred times as long, so
	// they still keep most workers busy.
	calmOneIn = 8
	// racingEntries allows a request before the close, and two behind it.
	racingEntries = 3
)

// racingNames returns the entries that a session tries to create while it is being closed.
func (p plan) racingNames() (names []any) {
	for i := range racingEntries {
		names = append(names, fmt.Sprint(p.name, ".", p.entries+1+i))
	}
	return names
}

// closeSession performs the operation sessions.Close with the arguments v.
func closeSession(ctx context.Context, client Keeper, key string, s any, v map[string]any) (alive bool, err error) {
	names := sessions.RacingEntries(v)
	if names == nil {
		return client.CloseSession(ctx, s)
	}
	racer, ok := client.(sessionuse.Racer)
	if !ok {
		return false, history.Definite(fmt.Errorf("session: the client %T cannot create entries during a close", client))
	}
	return racer.CloseAmid(ctx, s, key, names)
}
