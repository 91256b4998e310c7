package syntax

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"
	"unicode/utf16"
	"unicode/utf8"
)

// Text reads the text of a file: decompressed, in UTF-8 if it was UTF-16, and without a byte order
// mark.
type Text struct {
	*bufio.Reader
	raw, plain counter
	buffers    []*bufio.Reader
	closer     io.Closer
}

// Unzstd returns a reader that decompresses r, using a window of at most maxWindow bytes.
type Unzstd = func(r io.Reader, maxWindow uint64) (io.ReadCloser, error)

// counter counts bytes and remembers an error. A parser might mistake that error for the end of the
// file, and a truncated history must never be checked as if it were complete.
type counter struct {
	r      io.Reader
	n      int64
	failed error
	ended  bool // saves a system call for each look at a short file
}

func (c *counter) Read(b []byte) (int, error) {
	if c.failed != nil {
		return 0, c.failed
	}
	if c.ended {
		return 0, io.EOF
	}
	n, err := c.r.Read(b)
	c.n, c.ended = c.n+int64(n), errors.Is(err, io.EOF)
	if err != nil && !c.ended {
		c.failed = err
	}
	return n, err
}

// headSize is the number of bytes from which the encoding and the format are detected.
const headSize = 1 << 16

// buffers pools bufio.Readers, which makes reading many small histories faster.
var buffers = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, headSize) }} //nolint:gochecknoglobals // holds no state

// OpenText returns the text of r. unzstd may be nil. Call Err after reading, and then Close.
func OpenText(r io.Reader, unzstd Unzstd) *Text {
	t := &Text{raw: counter{r: r}}
	t.push(&t.raw)
	if unpacked, err := t.unpack(unzstd); err != nil {
		t.plain.failed = err
		t.push(&t.plain)
	} else if unpacked != nil {
		t.plain.r = &expansion{unpacked, t}
		t.push(&t.plain)
	}
	if order := utf16Order(t.Head()); order != nil {
		t.push(&fromUTF16{in: t.Reader, order: order, failed: &t.plain.failed})
	}
	if bytes.HasPrefix(t.Head(), []byte(ByteOrderMark)) {
		_, _ = t.Discard(len(ByteOrderMark)) // these bytes are buffered
	}
	if head := t.Head(); bytes.IndexByte(head, '\n') < 0 && bytes.IndexByte(bytes.TrimSuffix(head, []byte("\r")), '\r') >= 0 {
		t.push(fromCR{t.Reader})
	}
	return t
}

// ByteOrderMark is what editors on Windows put at the beginning of a file.
const ByteOrderMark = "\ufeff"

func (t *Text) push(r io.Reader) {
	t.Reader, _ = buffers.Get().(*bufio.Reader)
	t.Reset(r)
	t.buffers = append(t.buffers, t.Reader)
}

// Head returns the next bytes without consuming them.
func (t *Text) Head() []byte {
	head, _ := t.Peek(headSize) // see Err
	return head
}

// Err returns the error that kept the text from being read to its end, or nil.
func (t *Text) Err() error {
	if t.raw.failed != nil {
		return t.raw.failed
	}
	return t.plain.failed
}

// Size estimates the length of the text from the size of the file.
func (t *Text) Size(file int64) int64 {
	if t.plain.n == 0 {
		return file
	}
	return int64(float64(file) * float64(t.plain.n) / float64(t.raw.n))
}

// Close frees the buffers.
func (t *Text) Close() {
	if t.closer != nil {
		_ = t.closer.Close() // nothing was written
	}
	for _, b := range t.buffers {
		b.Reset(nil)
		buffers.Put(b)
	}
}

// unpack returns a decompressor, or nil if the file is not compressed.
func (t *Text) unpack(unzstd Unzstd) (io.Reader, error) {
	head := t.Head()
	has := func(magic string) bool { return bytes.HasPrefix(head, []byte(magic)) }
	switch {
	case has("\x1f\x8b"):
		r, err := gzip.NewReader(t.Reader)
		if err != nil {
			return nil, damaged(err)
		}
		return r, nil
	case has("BZh") && len(head) > 10 && string(head[4:10]) == "1AY&SY":
		return bzip2.NewReader(t.Reader), nil
	case has("\x28\xb5\x2f\xfd") || len(head) > 4 && head[0]&0xf0 == 0x50 && string(head[1:4]) == "\x2a\x4d\x18":
		if unzstd == nil {
			return nil, errors.New("the file is compressed with zstd; decompress it, or use Load with LoadOptions.Zstd")
		}
		r, err := unzstd(t.Reader, MaxWindow)
		t.closer = r
		return r, err
	}
	return nil, nil //nolint:nilnil // not compressed
}

func damaged(err error) error { return fmt.Errorf("cannot decompress the file: %w", err) }

// expansion limits what a decompressor returns.
type expansion struct {
	r io.Reader
	t *Text
}

func (e *expansion) Read(b []byte) (int, error) {
	if e.t.plain.n > FreeExpansion+MaxExpansion*e.t.raw.n {
		return 0, fmt.Errorf("the file expands to more than %d times its size; decompress it first", MaxExpansion)
	}
	n, err := e.r.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		err = damaged(err)
	}
	return n, err
}

// utf16Order returns the byte order of text in UTF-16, or nil for any other text.
func utf16Order(head []byte) binary.ByteOrder {
	if len(head) < 4 {
		return nil
	}
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		a, b := order.Uint16(head), order.Uint16(head[2:])
		if b != 0 && (a == 0xfeff || a != 0 && a|b < utf8.RuneSelf) {
			return order
		}
	}
	return nil
}

// fromUTF16 converts UTF-16 to UTF-8. It refuses what is not UTF-16, where other decoders put U+FFFD
// and thus make different values equal.
type fromUTF16 struct {
	in     *bufio.Reader
	order  binary.ByteOrder
	failed *error
	text   []byte
	taken  int // bytes of text that were returned
}

func (u *fromUTF16) Read(b []byte) (int, error) {
	if u.taken == len(u.text) {
		if err := u.convert(); err != nil {
			return 0, err
		}
	}
	n := copy(b, u.text[u.taken:])
	u.taken += n
	return n, nil
}

func (u *fromUTF16) convert() error {
	in, err := u.in.Peek(headSize)
	if len(in) == 0 {
		return err
	}
	text, i, high := u.text[:0], 0, 0
	if u.order == binary.LittleEndian {
		high = 1
	}
	for ; i+1 < len(in); i += 2 {
		r := rune(in[i+high])<<8 | rune(in[i+1-high])
		if utf16.IsSurrogate(r) {
			if i+3 >= len(in) {
				break
			}
			if r = utf16.DecodeRune(r, rune(u.order.Uint16(in[i+2:]))); r == utf8.RuneError {
				break
			}
			i += 2
		}
		text = utf8.AppendRune(text, r)
	}
	if i == 0 {
		if *u.failed == nil {
			*u.failed = errors.New("the file begins as UTF-16, but has half a character; save it as UTF-8")
		}
		return *u.failed
	}
	u.text, u.taken = text, 0
	_, err = u.in.Discard(i)
	return err
}

// fromCR converts a file whose lines end with carriage returns.
type fromCR struct{ in *bufio.Reader }

func (c fromCR) Read(b []byte) (int, error) {
	n, err := c.in.Read(b)
	for i := range b[:n] {
		if b[i] == '\r' {
			b[i] = '\n'
		}
	}
	return n, err
}
