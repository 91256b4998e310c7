package postgres

import (
	"net"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/relational"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

func TestAPipelineFailsOnlyIfTheServerRefusesAStatement(t *testing.T) {
	for _, c := range []struct {
		severity, code string
		want           history.Type
	}{
		{"ERROR", duplicateKey, history.Fail},
		{"ERROR", "08P01", history.Info}, // PgBouncer has lost its server
		{"FATAL", "08P01", history.Info},
		{"ERROR", "57P01", history.Info},
		{"FATAL", "XX000", history.Info},
	} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		go failExecutions(l, &pgproto3.ErrorResponse{Severity: c.severity, Code: c.code})
		node := cluster.Node{Name: "n1", Ports: map[string]string{sqlPort: l.Addr().String()}}
		session, err := dial(t.Context(), node, clients.Target{Options: options.Values{}, Timeout: 30 * time.Second})
		if err != nil {
			t.Fatal(err)
		}
		err = session.pipeline(t.Context(), []relational.Statement{{Text: "UPDATE t SET v = 1"}})
		if got := history.TypeOf(err); got != c.want || stateOf(err) != c.code {
			t.Errorf("%s %s: got %v (%v), want %v", c.severity, c.code, got, err, c.want)
		}
		_ = session.Wire.Close()
	}
}

// failExecutions accepts one session. It prepares all statements, and answers their execution with an error.
func failExecutions(l net.Listener, refusal *pgproto3.ErrorResponse) {
	executed := false
	respond(l, func(server *pgproto3.Backend, request pgproto3.FrontendMessage, _ int) {
		switch r := request.(type) {
		case *pgproto3.Parse:
			server.Send(&pgproto3.ParseComplete{})
		case *pgproto3.Describe:
			if r.ObjectType == 'S' {
				server.Send(&pgproto3.ParameterDescription{})
				server.Send(&pgproto3.NoData{})
			}
		case *pgproto3.Execute:
			executed = true
		case *pgproto3.Sync:
			if executed {
				server.Send(refusal)
			}
			server.Send(&pgproto3.ReadyForQuery{TxStatus: idle})
		}
	})
}
