package netd

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

func TestFilterIsTheUnionOfWhatIsHeld(t *testing.T) {
	a := &Agent{faults: map[string]fault{}, peers: []string{"p"}}
	a.put("a", fault{in: []string{"1", "2"}})
	a.put("b", fault{in: []string{"2", "3"}, out: []string{agent.Clients}})
	a.put("c", fault{in: []string{"1"}, shape: &agent.Shape{Loss: 0.5}})
	if f := a.filter(); !slices.Equal(f.in, []string{"1", "2", "3"}) || !slices.Equal(f.out, []string{agent.Clients}) || len(f.shapeIn) != 1 {
		t.Errorf("%+v", f)
	}
	a.drop("b")
	if f := a.filter(); !slices.Equal(f.in, []string{"1", "2"}) || len(f.out) != 0 {
		t.Errorf("without b: %+v", f)
	}
	a.put("a", fault{in: []string{"3"}})
	if f := a.filter(); !slices.Equal(f.in, []string{"3"}) {
		t.Errorf("with another a: %+v", f)
	}
	if a.drop("b") {
		t.Error("b was dropped twice")
	}
}

func TestTally(t *testing.T) {
	start := time.Unix(100, 0)
	var y agent.Tally
	for i, seq := range []int{0, 1, 3, 2, 2, 5} {
		d, ok := agent.DecodeDatagram(agent.Datagram{Token: "t", Seq: seq, Sent: start.UnixNano()}.Encode(100))
		if !ok || d.Seq != seq {
			t.Fatalf("%d came back as %+v, %v", seq, d, ok)
		}
		y.Add(d, 125, start.Add(time.Duration(i+1)*time.Millisecond))
	}
	q := y.Quality()
	if q.Received != 5 || q.Duplicated != 1 || q.Reordered != 1 || q.Delay != 3*time.Millisecond || q.Rate != 800_000 {
		t.Errorf("%+v", q)
	}
	if n := len(agent.Datagram{}.Encode(1000)); n != 1000 {
		t.Errorf("a datagram of 1000 bytes has %d", n)
	}
}

// TestProbesAreLimited: any process in the node's network can send datagrams to the agent.
func TestProbesAreLimited(t *testing.T) {
	p := &probe{counts: map[string]map[string]*agent.Tally{}}
	from := netip.MustParseAddrPort("10.0.0.1:1")
	for _, d := range []agent.Datagram{{Token: "t", Seq: -1}, {Token: "t", Seq: maxCount}, {Token: strings.Repeat("t", maxToken+1)}} {
		if p.record(from, d, 100); len(p.counts) != 0 {
			t.Errorf("datagram %d of %.10q was counted", d.Seq, d.Token)
		}
	}
	for i := range 10 * maxTokens {
		p.record(from, agent.Datagram{Token: strconv.Itoa(i), Seq: maxCount - 1}, 100)
	}
	if len(p.counts) != maxTokens || p.count(strconv.Itoa(10*maxTokens - 1))[agent.Clients].Received != 1 {
		t.Errorf("%d measurements are kept", len(p.counts))
	}
}
