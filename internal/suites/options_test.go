package suites

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

func TestWhichCasesNeedAFlaw(t *testing.T) {
	refuted := map[string]checker.Verdict{"causal": checker.Invalid}
	for name, c := range map[string]struct {
		expect Expect
		needs  bool
	}{
		"valid":           {Expect{Verdict: checker.Valid}, false},
		"any verdict":     {Expect{Any: true, Verdict: checker.Unknown}, false},
		"invalid":         {Expect{Verdict: checker.Invalid}, true},
		"an anomaly":      {Expect{Any: true, Anomalies: [][]string{{"stale-read"}}}, true},
		"a refuted model": {Expect{Verdict: checker.Valid, Ladder: refuted}, true},
	} {
		if got := c.expect.needsFlaw(); got != c.needs {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestAnOptionMustFitSomeCase(t *testing.T) {
	all := []Suite{read(t, "name: s\nruns: [{name: one, system: raft}]\n")}
	changed, err := WithOptions(testlab.Lab(), all, map[string]string{"min-ok": "7"})
	if err != nil || len(changed) != 1 || changed[0].Cases[0].Test.Options["min-ok"] != "7" {
		t.Errorf("got %v, %v", changed, err)
	}
	_, err = WithOptions(testlab.Lab(), all, map[string]string{"min-okk": "7"})
	if err == nil || !strings.Contains(err.Error(), "--opt min-okk fits no case") {
		t.Errorf("got %v", err)
	}
}

func TestARowOfAComparisonNamesWhatRan(t *testing.T) {
	s := read(t, `name: s
compare: true
defaults: {nemesis: partition}
runs:
  - {name: "local: calm", system: raft, opts: {reads: local, timeout: 1s}}
  - {name: "usual: calm", system: raft}
`)
	changed, err := WithOptions(testlab.Lab(), []Suite{s}, map[string]string{"reads": "lease", "timeout": "2s"})
	if err != nil {
		t.Fatal(err)
	}
	m := Sum(changed[0], nil)
	local, usual := m.Cases[0].Case, m.Cases[1].Case
	if local.Test.Options["reads"] != "local" || m.rowName(local) != "local with timeout=2s" || m.rowName(usual) != "usual with reads=lease" {
		t.Errorf("the row %q has %v, and %q has %v", m.rowName(local), local.Test.Options, m.rowName(usual), usual.Test.Options)
	}
}
