package wire

import (
	"encoding/binary"
	"fmt"
)

// This file reads the frames of HTTP/2 (RFC 9113). The package golang.org/x/net/http2 could do that too, but it
// would add a client, a server and the tables of Unicode to each test that imports faultline.

const (
	clientPreface   = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
	frameHeaderSize = 9
	prioritySize    = 5 // in a frame with flagPriority
	errorCodeSize   = 4
)

// The types of frames that matter here.
const (
	frameData         = 0x0
	frameHeaders      = 0x1
	frameReset        = 0x3
	frameSettings     = 0x4
	frameContinuation = 0x9
)

const (
	flagEndStream  = 0x01
	flagEndHeaders = 0x04
	flagPadded     = 0x08
	flagPriority   = 0x20
)

// An http2Frame has its payload without padding and priority.
type http2Frame struct {
	kind, flags byte
	stream      uint32
	payload     []byte
}

func (f http2Frame) has(flag byte) bool { return f.flags&flag != 0 }

// readFrame reads the frame at the start of b. Its size is 0 if b has only a part of it.
func readFrame(b []byte) (f http2Frame, size int, _ error) {
	if len(b) < frameHeaderSize {
		return f, 0, nil
	}
	size = frameHeaderSize + int(binary.BigEndian.Uint32(b)>>8)
	if len(b) < size {
		return f, 0, nil
	}
	const reservedBit = 1 << 31
	f = http2Frame{kind: b[3], flags: b[4], stream: binary.BigEndian.Uint32(b[5:]) &^ reservedBit, payload: b[frameHeaderSize:size]}
	hasContent := f.kind == frameData || f.kind == frameHeaders
	needsStream := hasContent || f.kind == frameContinuation || f.kind == frameReset
	if needsStream && f.stream == 0 || f.kind == frameReset && len(f.payload) != errorCodeSize {
		return f, 0, errLost
	}
	start, end := 0, len(f.payload)
	if hasContent && f.has(flagPadded) {
		start++
		if end > 0 {
			end -= int(f.payload[0])
		}
	}
	if f.kind == frameHeaders && f.has(flagPriority) {
		start += prioritySize
	}
	if start > end {
		return f, 0, errLost
	}
	f.payload = f.payload[start:end]
	return f, size, nil
}

// resetReason returns the name of the error in a frame of the type frameReset.
func (f http2Frame) resetReason() string {
	names := [...]string{
		"NO_ERROR", "PROTOCOL_ERROR", "INTERNAL_ERROR", "FLOW_CONTROL_ERROR", "SETTINGS_TIMEOUT", "STREAM_CLOSED",
		"FRAME_SIZE_ERROR", "REFUSED_STREAM", "CANCEL", "COMPRESSION_ERROR", "CONNECT_ERROR", "ENHANCE_YOUR_CALM",
		"INADEQUATE_SECURITY", "HTTP_1_1_REQUIRED",
	}
	code := binary.BigEndian.Uint32(f.payload)
	if code >= uint32(len(names)) {
		return fmt.Sprintf("unknown error code %#x", code)
	}
	return names[code]
}
