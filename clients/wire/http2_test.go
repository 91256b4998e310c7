package wire

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"golang.org/x/net/http2"
)

// TestFramesAgreeWithTheLibrary reads small random frames, most of them with padding, a priority or a defect.
func TestFramesAgreeWithTheLibrary(t *testing.T) {
	if clientPreface != http2.ClientPreface {
		t.Errorf("the preface is %q", clientPreface)
	}
	rng := rand.New(rand.NewPCG(1, 2))
	kinds := []byte{frameData, frameHeaders, frameReset, frameContinuation}
	for range 20_000 {
		length, kind := rng.IntN(12), kinds[rng.IntN(len(kinds))]
		b := []byte{0, 0, byte(length), kind, byte(rng.IntN(64)), byte(rng.IntN(2) << 7), 0, 0, byte(rng.IntN(4))}
		for range length {
			b = append(b, byte(rng.IntN(2)*rng.IntN(16)))
		}
		library := http2.NewFramer(nil, bytes.NewReader(b))
		library.AllowIllegalReads = true // a single frame has no predecessor
		want, wantErr := library.ReadFrame()
		got, size, err := readFrame(b)
		if (err == nil) != (wantErr == nil) {
			t.Fatalf("% x: got %v, want %v", b, err, wantErr)
		}
		if err == nil && (size != len(b) || got.stream != want.Header().StreamID || !sameContent(got, want)) {
			t.Fatalf("% x: got %+v of %d bytes, want %+v", b, got, size, want)
		}
		if _, size, err := readFrame(b[:len(b)-1]); size != 0 || err != nil {
			t.Fatalf("% x: without its last byte, the frame has %d bytes, %v", b, size, err)
		}
	}
}

func sameContent(got http2Frame, want http2.Frame) bool {
	switch want := want.(type) {
	case *http2.DataFrame:
		return bytes.Equal(got.payload, want.Data()) && got.has(flagEndStream) == want.StreamEnded()
	case *http2.HeadersFrame:
		return bytes.Equal(got.payload, want.HeaderBlockFragment()) && got.has(flagEndHeaders) == want.HeadersEnded()
	case *http2.ContinuationFrame:
		return bytes.Equal(got.payload, want.HeaderBlockFragment()) && got.has(flagEndHeaders) == want.HeadersEnded()
	case *http2.RSTStreamFrame:
		return got.resetReason() == want.ErrCode.String()
	}
	return false
}
