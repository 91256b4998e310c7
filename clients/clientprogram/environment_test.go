package clientprogram

import (
	"io"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/gateway"
)

func TestProgramGetsTheVariablesOfItsStores(t *testing.T) {
	t.Setenv("STORE_SECOND", "own")
	system := clients.System{
		Drivers: clients.Drivers{
			Program: &clients.Program{Command: []string{"sh", "-c", "echo $STORE_FIRST $STORE_SECOND >&2"}},
			Stores:  []clients.Store{{Env: map[string]string{"STORE_FIRST": "default", "STORE_SECOND": "default"}}},
		},
	}
	printed, log := io.Pipe()
	p, err := NewDriver(system, Settings{}).start(t.Context(), nil, nil, gateway.New(), nil, log)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = p.Kill() }()
	line := make([]byte, 100)
	if n, _ := printed.Read(line); string(line[:n]) != "default own\n" {
		t.Errorf("the program sees %q", line[:n])
	}
}
