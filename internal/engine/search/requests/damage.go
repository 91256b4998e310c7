package requests

import (
	"regexp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/engine/search"
	"github.com/faultline-dev/faultline/internal/facts/guarantee"
	"github.com/faultline-dev/faultline/rundir"
)

var (
	// overwriting matches the requests that replace or remove data.
	overwriting = regexp.MustCompile(`^(?i:SET|GETSET|P?SETEX|HSET|DEL|UNLINK|HDEL|ZREM|SREM|` +
		`UPDATE|DELETE|Put|DeleteRange|setData) `)
	// conditional matches those of them that cannot harm another client, because they check something first.
	conditional = regexp.MustCompile(`(?i) NX\b| if version=| WHERE .* AND `)
)

// damage returns the request that has caused a bug in a cache, counter or register, or "" unless the diagram proves
// which one it was. That is so if exactly one request of A has blindly overwritten data after another client had
// completed an operation during A's own.
func damage(o search.Occurrence, diagram []rundir.Exchange) string {
	const victim = "A"
	if o.Guarantee != guarantee.StaleForEver && o.Guarantee != guarantee.AtomicOnce {
		return ""
	}
	fault := slices.IndexFunc(diagram, func(e rundir.Exchange) bool { return e.Fault != "" })
	if fault < 0 {
		return ""
	}
	var suspects []string
	overtaken, hasRead := false, false
	for i, e := range diagram {
		switch {
		case e.Client != victim:
			overtaken = overtaken || i > fault && strings.HasSuffix(e.Outcome, " succeeds")
		case e.Outcome != "" && i < fault:
			hasRead = false
		case e.Request == "" || e.Reply == "":
		case !overwriting.MatchString(e.Request):
			hasRead = true
		case overtaken && !conditional.MatchString(e.Request) && e.Reply != "0":
			suspects = append(suspects, e.Request)
		}
	}
	// A late write to a store is innocent if the cache was only invalidated too early. A late fill rests on an old
	// read.
	if len(suspects) != 1 || !hasRead {
		return ""
	}
	return suspects[0]
}
