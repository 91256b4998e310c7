package crosscheck

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
)

func TestAQuickOpinionGivesUpOnAHardKey(t *testing.T) {
	t.Parallel()
	lines := []string{"p0 easy: write 1 |-|"}
	for i := 1; i <= 30; i++ { // Porcupine must try each subset of these writes
		lines = append(lines, fmt.Sprintf("p%d hard: write %d |-----|", i+10, i+10))
	}
	lines = append(lines, "p99 hard: read 99           |-|")
	h, err := checkertest.Parse(strings.Join(lines, "\n"))
	if err != nil {
		t.Fatal(err)
	}
	found := Findings{Quick: true, Verdict: func(string) checker.Verdict { return checker.Unknown }}
	began := time.Now()
	o := Subject{History: h, Model: "register"}.Ask(t.Context(), found)
	if took := time.Since(began); o.Keys != 2 || o.Legal != 1 || o.Illegal != 0 || took >= hardTime {
		t.Errorf("got %+v after %v", o, took)
	}
}
