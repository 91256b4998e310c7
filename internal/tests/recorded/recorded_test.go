package recorded

import (
	"bytes"
	jsonv1 "encoding/json"
	"encoding/json/v2"
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads/cache"
)

var update = flag.Bool("update", false, "write the record again")

func TestTheRecordIsCurrent(t *testing.T) {
	got, err := json.Marshal(recordOfRedis(t), jsonv1.DefaultOptionsV1(), json.OmitZeroStructFields(true))
	if err != nil {
		t.Fatal(err)
	}
	got = append(bytes.ReplaceAll(got, []byte("},"), []byte("},\n")), '\n') // in lines, for diffs
	if *update {
		if err := os.WriteFile("redis.json", got, 0o600); err != nil {
			t.Fatal(err)
		}
	} else if !bytes.Equal(got, redisFile) {
		t.Error("the options, promises or risks of Redis have changed; run `go test ./internal/tests/recorded -update`")
	}
}

// recordOfRedis leaves out all sentences and links, so that a new wording needs no new record.
func recordOfRedis(t *testing.T) record {
	t.Helper()
	s := redis.System()
	r := record{Options: s.Options, Risks: s.Guide.Risks, Setups: map[string]setup{}}
	for i := range r.Options {
		r.Options[i].Doc = ""
	}
	for i := range r.Risks {
		r.Risks[i].Text, r.Risks[i].URL = fmt.Sprintf("Risk %d.", i+1), ""
	}
	c := &r.Cache
	c.Earliest, c.Latest, c.Tolerance, c.Clocks = s.Methods().(cache.Cache).CachePromise(nil)
	for _, mode := range []string{"single", "replicated", "sentinel", "cluster"} {
		for _, reads := range []string{"primary", "replica"} {
			for _, wait := range []string{"0", "1"} {
				values, err := options.Resolve(s.Options, map[string]string{"mode": mode, "reads": reads, "wait": wait})
				if err != nil {
					t.Fatal(err)
				}
				promise, _ := s.Promises.Consistency("register", values)
				r.Setups[keyOf(values)] = setup{promise, s.Guide.Safeguards(values)}
			}
		}
	}
	return r
}
