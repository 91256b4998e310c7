package crashfs

import (
	"bytes"
	"errors"
	"testing"
)

func TestZerosDoNotCountAsData(t *testing.T) {
	t.Parallel()
	const size = 100 * PageSize
	log := append([]byte("header"), make([]byte, size-len("header"))...)
	u := Usage{data: maxData - PageSize, size: maxData}
	if c, err := u.ReadContent(bytes.NewReader(log), size); err != nil || !c.Equal(NewContent(log)) {
		t.Errorf("a log that is mostly zeros: got %d bytes, %v", c.Size(), err)
	}
	full := bytes.Repeat([]byte{1}, size)
	if _, err := u.ReadContent(bytes.NewReader(full), size); !errors.Is(err, errTooLarge) {
		t.Errorf("too much data: got %v", err)
	}
	u = Usage{size: maxSize - 1}
	if _, err := u.ReadContent(bytes.NewReader(log), size); !errors.Is(err, errTooLarge) {
		t.Errorf("too many zeros: got %v", err)
	}
}
