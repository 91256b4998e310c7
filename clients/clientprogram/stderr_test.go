package clientprogram

import (
	"fmt"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/clients"
)

func TestStderrIsBoundedAndNeverSplitsALine(t *testing.T) {
	p := NewDriver(clients.System{}, Settings{}).NewPool(false)
	p.seats[0], p.seats[3] = &seat{}, &seat{}
	log := &p.seats[3].stderr
	fmt.Fprintln(log, strings.Repeat("secret", stderrLine))
	for i := range 20_000 {
		fmt.Fprintln(log, "line", i)
	}
	fmt.Fprint(log, "sec")
	texts := p.TakeStderr()
	if len(texts) != 1 || len(texts[3]) > 2*stderrPart+100 || strings.Contains(texts[3], "sec") {
		t.Fatalf("%d workers, %d bytes: %.200s", len(texts), len(texts[3]), texts[3])
	}
	for _, want := range []string{"a line of more than", "Z line 0\n", "lines omitted", "Z line 19999\n"} {
		if !strings.Contains(texts[3], want) {
			t.Errorf("%q is missing", want)
		}
	}
	fmt.Fprint(log, "ret")
	if err := p.Close(); err != nil {
		t.Fatal(err)
	}
	if _, rest, _ := strings.Cut(p.TakeStderr()[3], " "); rest != "secret\n" {
		t.Errorf("the second call returned %.200q", rest)
	}
}
