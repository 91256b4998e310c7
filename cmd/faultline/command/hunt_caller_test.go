package command

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/reports/render"
)

func TestCallerGetsFewLinesOfStatusAndEachFinding(t *testing.T) {
	var got strings.Builder
	now := time.Unix(1, 0)
	log := callerProgress(&got, func() time.Time { return now })
	log("hunting in redis")
	log("    1s  tried 1 of 9")
	log("    2s  tried 2 of 9")
	log("    3s  bug, 1-race: A calls pay\nand B too")
	now = now.Add(statusPause)
	log("  1m0s  tried 8 of 9")
	log("  1m1s  tried 9 of 9")
	const want = `[faultline] hunting in redis
[faultline]     1s  tried 1 of 9
[faultline]     3s  bug, 1-race: A calls pay
[faultline] and B too
[faultline]   1m0s  tried 8 of 9
`
	if got.String() != want {
		t.Errorf("got\n%s", &got)
	}
}

func TestCallerGetsTheGaps(t *testing.T) {
	s := faultline.Hunt{Limits: render.Statements{
		{Kind: render.Coverage, Text: "Not tested: refund (it never succeeded)."},
		{Kind: render.Warning, Text: "An entry is too wide.", Of: []string{"2 runs"}},
	}}
	want := []string{"Not tested: refund (it never succeeded).", "Warning: An entry is too wide. [2 runs]"}
	if got := gapsOf(s); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
