package plain_test

import (
	"bytes"
	"io"
	"testing"

	"github.com/faultline-dev/faultline/reports/plain"
)

func TestWriter(t *testing.T) {
	t.Parallel()
	for s, want := range map[string]string{
		"a\tb\n c::d äöü → 😀\n":     "a\tb\n c::d äöü → 😀\n",
		"\x1b]0;title\x07":          `\u001b]0;title\u0007`,
		"x\r::error::a":             `x\u000d::error::a`,
		"x\n::error::a":             "x\n" + `:\u003aerror::a`,
		"\r::error::a":              `\u000d:\u003aerror::a`,
		"x\n \t\u2003:::stop":       "x\n \t\u2003" + `:\u003a:stop`,
		"x ##vso[task.fail] ##a b[": `x ##vso\u005btask.fail] ##a b[`,
		"###[error] #[x]":           `###\u005berror] #[x]`,
		"\u009b31m \u202eabc \x7f":  `\u009b31m \u202eabc \u007f`,
		`{"shard"shard" "shards"`:   `{"shard\u0022shard\u0022 "shards"`,
		"\xff\x9b31m":               "��31m",
	} {
		for piece := 1; piece <= len(s); piece++ {
			var out bytes.Buffer
			w := plain.NewWriter(plain.Without(&out, `"shard"`))
			for at := 0; at < len(s); at += piece {
				b := []byte(s[at:min(at+piece, len(s))])
				if n, err := w.Write(b); n != len(b) || err != nil {
					t.Fatal(n, err)
				}
			}
			if out.String() != want {
				t.Errorf("%q in pieces of %d bytes: got %q, want %q", s, piece, out.String(), want)
			}
		}
	}
	var out bytes.Buffer
	if plain.Raw(plain.NewWriter(&out)) != io.Writer(&out) || plain.Raw(&out) != io.Writer(&out) {
		t.Error("Raw does not return the writer below")
	}
}
