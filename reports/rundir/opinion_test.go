package rundir

import (
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/porcupine/crosscheck"
)

func TestAnOlderOpinionAtAWeakerLevelHasNotDecidedTheOtherKeys(t *testing.T) {
	t.Parallel()
	for took, want := range map[time.Duration]int{0: 10, time.Second: 2} {
		r := Results{Porcupine: &SecondOpinion{Answer: crosscheck.Answer{Keys: 2, Legal: 2, Duration: took}, Weaker: true}}
		r.Ops.Keys = 10
		r.Upgrade()
		if r.Porcupine.Keys != want || r.Porcupine.Legal != 2 {
			t.Errorf("got %#v, expected %d keys", *r.Porcupine, want)
		}
	}
}

func TestASumIsAboutAWeakerPromiseOnlyIfAllItsIllegalKeysAre(t *testing.T) {
	t.Parallel()
	legal := SecondOpinion{Answer: crosscheck.Answer{Keys: 1, Legal: 1}}
	broken := SecondOpinion{Answer: crosscheck.Answer{Keys: 1, Illegal: 1}}
	allowed := SecondOpinion{Answer: broken.Answer, Weaker: true}
	if !legal.Plus(allowed).Weaker || !allowed.Plus(legal).Weaker {
		t.Error("a legal key has made the illegal one count")
	}
	if broken.Plus(allowed).Weaker || allowed.Plus(broken).Weaker {
		t.Error("a violation is said not to count")
	}
}
