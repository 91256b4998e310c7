package plain

import (
	"fmt"
	"io"
	"sync"
	"unicode"
	"unicode/utf8"
)

// Writer is an io.Writer that makes untrusted text harmless. It escapes control characters and
// commands for CI services. For example, the character ESC becomes \u001b. Writer is safe for
// concurrent use.
type Writer struct {
	w  io.Writer
	mu sync.Mutex

	part   []byte // bytes of an incomplete character
	inLine bool   // whether the line contains anything but spaces
	colon  bool   // the line begins with a colon
	hashes int    // 1 after "#"; 2 after "##" and after "##vso"
}

// NewWriter returns a Writer that writes to w.
func NewWriter(w io.Writer) *Writer { return &Writer{w: w} }

// Raw unwraps w if it is a *Writer, and returns any other writer unchanged. Use it to print
// faultline's own colours and cursor movements without escaping.
func Raw(w io.Writer) io.Writer {
	if f, ok := w.(*Writer); ok {
		return f.w
	}
	return w
}

// Write implements io.Writer.
func (w *Writer) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	text := append(w.part, b...)
	out := make([]byte, 0, len(text))
	for len(text) > 0 && utf8.FullRune(text) {
		r, n := utf8.DecodeRune(text)
		text = text[n:]
		if w.harmful(r) {
			out = fmt.Appendf(out, `\u%04x`, r)
		} else {
			out = utf8.AppendRune(out, r)
		}
	}
	w.part = append([]byte(nil), text...)
	if _, err := w.w.Write(out); err != nil {
		return 0, err
	}
	return len(b), nil
}

// harmful reports whether r must be escaped. This applies to control characters. It also applies to
// the last character of "::" and "##[", because a CI service could read these as the start of a
// command.
func (w *Writer) harmful(r rune) bool {
	colon, hashes := w.colon, w.hashes
	w.colon, w.hashes = false, 0
	switch {
	case r == '\n':
		w.inLine = false
		return false
	case r == '#':
		w.hashes = min(hashes+1, 2)
	case hashes == 2 && r == '[':
		return true
	case hashes == 2 && r < unicode.MaxASCII && unicode.IsLetter(r):
		w.hashes = 2
	case r == ':' && colon:
		return true
	case r == ':':
		w.colon = !w.inLine
	}
	w.inLine = w.inLine || !unicode.IsSpace(r)
	return r != '\t' && isControl(r)
}

// Without returns a writer to w that escapes the last character of an ASCII word, wherever the word
// occurs. It is safe for concurrent use.
func Without(w io.Writer, word string) io.Writer { return &without{w: w, word: word} }

type without struct {
	w      io.Writer
	word   string
	mu     sync.Mutex
	recent []byte // the latest bytes, at most as many as word has
}

func (w *without) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	out := make([]byte, 0, len(b))
	for _, c := range b {
		w.recent = append(w.recent[max(0, len(w.recent)+1-len(w.word)):], c)
		if string(w.recent) == w.word {
			out = fmt.Appendf(out, `\u%04x`, c)
		} else {
			out = append(out, c)
		}
	}
	if _, err := w.w.Write(out); err != nil {
		return 0, err
	}
	return len(b), nil
}
