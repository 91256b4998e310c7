package clientprogram

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestWrongDeclarationsOfOwnOperationsAreRefused(t *testing.T) {
	for line, want := range map[string]string{
		`{"operations": ["pay", "show"], "observers": ["show"]}`:              "<nil>",
		`{"operations": ["pay"], "observers": [], "invariant": true}`:         "<nil>",
		`{"operations": ["pay"], "observers": []}`:                            "no observer",
		`{"operations": ["pay"], "observers": ["show"]}`:                      `"show" in "observers"`,
		`{"operations": ["show"], "observers": ["show"], "retried": ["pay"]}`: `"pay" in "observers", "retried"`,
		`{"operations": ["show", "show"], "observers": ["show"]}`:             "twice",
		`{"operations": ["a\nb", "show"], "observers": ["show"]}`:             "printable",
		`{"operations": ["setup"], "observers": ["setup"], "setup": true}`:    "rename",
	} {
		var g greeting
		if err := json.Unmarshal([]byte(line), &g); err != nil {
			t.Fatal(err)
		}
		got := fmt.Sprint(g.checkOwn())
		if !g.declaresOwn() || !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}

func TestAProgramThatCannotConnectLearnsOfItsPrivateNetwork(t *testing.T) {
	private, refused := &Driver{network: privateNetwork}, errors.New("connect ECONNREFUSED 127.0.0.1:5672")
	hinted := func(d *Driver, err error) bool {
		return strings.Contains(d.WithNetworkHint(err).Error(), "client-network=host")
	}
	if !hinted(private, refused) || hinted(private, errors.New("KeyError")) || hinted(&Driver{}, refused) {
		t.Error("the hint belongs to the first error only")
	}
}
