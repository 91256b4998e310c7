package requests

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/engine/search"
	"github.com/faultline-dev/faultline/internal/facts/guarantee"
	"github.com/faultline-dev/faultline/rundir"
)

// diagramOf reads lines such as "A GET k → 1", "A DEL k !" for a request with a fault, and "B: acquire succeeds".
func diagramOf(text string) (all []rundir.Exchange) {
	for line := range strings.SplitSeq(text, "; ") {
		e := rundir.Exchange{Client: line[:1]}
		rest, faulted := strings.CutSuffix(line[2:], " !")
		if faulted {
			e.Fault = "a fault"
		}
		if line[1] == ':' {
			e.Outcome = rest
		} else {
			e.Request, e.Reply, _ = strings.Cut(rest, " → ")
		}
		all = append(all, e)
	}
	return all
}

func TestDamage(t *testing.T) {
	stale := search.Occurrence{Anomaly: "stale-read", Guarantee: guarantee.StaleForEver}
	const other = "; B: write 2 succeeds; "
	for _, c := range []struct {
		name          string
		shown         search.Occurrence
		diagram, want string
	}{
		{"no fault", stale, "A GET store:k → 1" + other + "A SET k 1 → OK", ""},
		{"a fill that checks", stale, "A GET store:k → 1; A SET k 1 NX !" + other + "A SET k 1 NX → OK", ""},
		{"another guarantee", search.Occurrence{}, "A GET store:k → 1; A SET k 1 !" + other + "A SET k 1 → OK", ""},
		{"late fill", stale, "A GET store:k → 1; A SET k 1 !; B: write 2 succeeds; A SET k 1 → OK", "SET k 1"},
		{"early invalidation", stale, "A DEL k → 1; A SET store:k 2 !; B: write 3 succeeds; A SET store:k 2 → OK", ""},
	} {
		if got := damage(c.shown, diagramOf(c.diagram)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
