// Package recorded has a record of what clients/redis says about Redis. It is for the tests inside the packages that
// users import: if these imported clients/redis, go-redis would get into each user's go.sum.
package recorded

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads/cache"
)

// redisFile is written by TestTheRecordIsCurrent.
//
//go:embed redis.json
var redisFile []byte

type record struct {
	Options []options.Option
	Risks   []clients.Risk
	Cache   cachePromise
	// Setups has the results of the system's functions, by keyOf.
	Setups map[string]setup
}

type setup struct {
	Promise    string
	Safeguards []replication.Safeguard
}

func keyOf(o options.Values) string {
	return fmt.Sprintf("mode=%s reads=%s wait=%s fsync=%s", o["mode"], o["reads"], o["wait"], o["fsync"])
}

type cachePromise struct {
	Earliest, Latest  bool
	Tolerance, Clocks time.Duration
}

// client has the methods of a cache, of which only CachePromise may be called.
type client struct {
	cache.Cache

	promise cachePromise
}

// CachePromise implements cache.Cache.
func (c client) CachePromise(options.Values) (earliest, latest bool, tolerance, clocks time.Duration) {
	return c.promise.Earliest, c.promise.Latest, c.promise.Tolerance, c.promise.Clocks
}

// Redis returns a system with the options, promises, safeguards and risks of redis.System. It cannot be started.
func Redis() clients.System {
	var r record
	if err := json.Unmarshal(redisFile, &r); err != nil {
		panic(err)
	}
	setupOf := func(o options.Values) setup {
		s, isRecorded := r.Setups[keyOf(o)]
		if !isRecorded {
			panic("add this setup to TestTheRecordIsCurrent: " + keyOf(o))
		}
		return s
	}
	s := clients.System{Name: "redis", Options: r.Options, Methods: func() any { return client{promise: r.Cache} }}
	s.Promises.Consistency = func(_ string, o options.Values) (level, note string) { return setupOf(o).Promise, "" }
	s.Guide.Safeguards = func(o options.Values) []replication.Safeguard { return setupOf(o).Safeguards }
	s.Guide.Risks = r.Risks
	s.Drivers.Connection = func(func(string) []string, options.Values) clients.Connection { return clients.Connection{} }
	return s
}
