package client

import (
	"testing"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/nemesis"
)

type programs struct {
	cluster.Programs

	got cluster.Strike
}

func (p *programs) Strike(_ string, s cluster.Strike) { p.got = s }

func TestTheDefaultIsACut(t *testing.T) {
	t.Parallel()
	p := &programs{}
	_, err := Fault().Start(t.Context(), &nemesis.Env{Programs: p}, nemesis.Step{Fault: "client"})
	if err != nil || p.got != cluster.CutClient {
		t.Errorf("got %q, %v", p.got, err)
	}
}
