package shards

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/internal/suites"
)

// FuzzMerge checks that no input causes a panic or an unsafe report.
func FuzzMerge(f *testing.F) {
	f.Add(sweep(1, "", run(1, 0)) + "other output\n" + sweep(2, "", run(2, time.Second, "stale-read")))
	f.Add(line(suites.Report{Shard: "1/1", Name: "s\x1b", State: suites.Expected, Cases: []suites.CaseReport{{Name: "a", State: suites.Expected}}}))
	f.Fuzz(func(t *testing.T, input string) {
		var m Merger
		if m.Read(strings.NewReader(input), "pods.log") != nil {
			return
		}
		s, err := m.Merge()
		if err != nil {
			return
		}
		var text bytes.Buffer
		if err := errors.Join(s.Text(wide).WriteText(&text, wide), s.WriteJUnit(&text), s.WriteHTML(io.Discard)); err != nil || strings.Contains(text.String(), "\x1b") {
			t.Errorf("%q, %v", &text, err)
		}
	})
}
