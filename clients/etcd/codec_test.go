package etcd

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/mem"
)

// TestHiddenFieldsAreCounted checks that the limit includes all fields that the driver would decode.
func TestHiddenFieldsAreCounted(t *testing.T) {
	const responses, responseTxn = 3<<3 | 2, 4<<3 | 2 // keys of fields
	many := bytes.Repeat([]byte{responses, 0}, maxFields+1)
	nested := many
	for _, key := range bytes.Repeat([]byte{responseTxn, responses}, maxDepth) {
		nested = append(binary.AppendUvarint([]byte{key}, uint64(len(nested))), nested...)
	}
	for name, b := range map[string][]byte{
		"in nested transactions":     nested,
		"after a group with field 0": append([]byte{9<<3 | 3, 0, 0, 9<<3 | 4}, many...),
	} {
		err := newCodec().Unmarshal(mem.BufferSlice{mem.SliceBuffer(b)}, new(pb.TxnResponse))
		if err == nil || !strings.Contains(err.Error(), "expected at most") {
			t.Errorf("%s: got %v, want an error about too many fields", name, err)
		}
	}
}
