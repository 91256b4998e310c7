package judge

import (
	"testing"

	"github.com/faultline-dev/faultline/workloads/cache"
)

func TestACacheCountsEachLostWriteOnce(t *testing.T) {
	t.Parallel()
	const (
		lost     = `11 n1 set a {"v":1}; 14 n2 get a null; 15 n2 get a null; 25 n2 set a {"v":2}; 26 n2 get a 2;`
		onlyLate = `14 n2 set b {"v":3}; 15 n1 get b null; 25 n2 set b {"v":4}; 26 n2 get b 4;`
		atEnd    = `11.5 n1 set c {"v":5}; 60 n1 get c null; 60 n2 get c null; 60 n3 get c null;`
	)
	for text, want := range map[string]int{lost: 1, onlyLate: 0, atEnd: 1, lost + onlyLate + atEnd: 2} {
		e := ofRedis(t, "mode=sentinel", cutOff+text)
		e.Test.Promise.NotEarly = true
		if got := judged(t, cache.Workload(), e).Consistency.Lost.Count; got != want {
			t.Errorf("%s: %d lost writes, want %d", text, got, want)
		}
	}
}
