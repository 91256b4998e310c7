package postgres

import (
	"bytes"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/faultline-dev/faultline/clients"
)

// FuzzAnswers checks that the guard's decision does not depend on how data is split, and that the
// driver finds no expensive login in data that the guard has accepted.
func FuzzAnswers(f *testing.F) {
	f.Add([]byte("Z\x00\x00\x00\x05IS\x00\x00\x00\x08a\x00b\x00T\x00\x01\x00\x01"), uint8(2))
	f.Add([]byte("R\x00\x00\x00\x18\x00\x00\x00\x0br=a,s=b,i=004096"), uint8(0))
	f.Add([]byte("R\x00\x00\x00\x18\x00\x00\x00\x0br=a,s=b,i=999999"), uint8(6))
	f.Fuzz(func(t *testing.T, data []byte, size uint8) {
		inspect, passed := limitRetained(), 0
		for piece := range slices.Chunk(data, int(size)+1) {
			if inspect(piece) != nil {
				break
			}
			passed += len(piece)
		}
		if err := limitRetained()(data); (err == nil) != (passed == len(data)) {
			t.Errorf("%v as a whole, but %d of %d bytes passed in pieces", err, passed, len(data))
		}
		driver := pgproto3.NewFrontend(bytes.NewReader(data[:passed]), nil)
		driver.SetMaxBodyLen(passed + 1)
		for m, err := driver.Receive(); err == nil; m, err = driver.Receive() {
			if login, ok := m.(*pgproto3.AuthenticationSASLContinue); ok && clients.CheckSCRAM(login.Data) != nil {
				t.Errorf("the driver received %q", login.Data)
			}
		}
	})
}
