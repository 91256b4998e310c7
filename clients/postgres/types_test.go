package postgres

import (
	"encoding/binary"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// TestOtherTypesAreRefused checks that a server cannot choose a type whose values take much memory.
func TestOtherTypesAreRefused(t *testing.T) {
	var nested []byte // each record announces many fields, and its first field is the next record
	for left := uint32(3000 * 12); left > 0; left -= 12 {
		nested, _ = binary.Append(nested, binary.BigEndian, []uint32{(left - 4) / 8, pgtype.RecordOID, left - 12})
	}
	for _, c := range []struct {
		oid    uint32
		format int16
		value  []byte
		want   string
	}{
		{pgtype.Int8OID, pgtype.TextFormatCode, []byte("7"), "7 <nil>"},
		{pgtype.BoolOID, pgtype.TextFormatCode, []byte("t"), "true <nil>"},
		{pgtype.Int8ArrayOID, pgtype.TextFormatCode, []byte("{1,2}"), "[1 2] <nil>"},
		{pgtype.Int8ArrayOID, pgtype.TextFormatCode, nil, "<nil> <nil>"},
		{pgtype.RecordOID, pgtype.BinaryFormatCode, nested, "unexpected type"},
	} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go answerWith(l, pgproto3.FieldDescription{DataTypeOID: c.oid, Format: c.format}, c.value)
		n := cluster.Node{Name: "n1", Ports: map[string]string{sqlPort: l.Addr().String()}}
		s, err := dial(t.Context(), n, clients.Target{Node: n, Options: options.Values{"isolation": readCommitted}})
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(first(s.db.QueryRow(t.Context(), "SELECT", pgx.QueryExecModeExec))); !strings.Contains(got, c.want) {
			t.Errorf("type %d: got %.200s, want %s", c.oid, got, c.want)
		}
		s.close()
	}
}

// answerWith accepts one session and answers each statement with one value.
func answerWith(l net.Listener, column pgproto3.FieldDescription, value []byte) {
	defer l.Close()
	respond(l, func(server *pgproto3.Backend, request pgproto3.FrontendMessage, _ int) {
		if _, last := request.(*pgproto3.Sync); last {
			server.Send(&pgproto3.RowDescription{Fields: []pgproto3.FieldDescription{column}})
			server.Send(&pgproto3.DataRow{Values: [][]byte{value}})
			server.Send(&pgproto3.CommandComplete{})
			server.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
		}
	})
}
