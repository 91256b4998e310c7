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
	word   string // see Without
	recent []byte // the latest bytes, at most as many as word has
}

// NewWriter returns a Writer that writes to w.
func NewWriter(w io.Writer) *Writer { return &Writer{w: w} }

// Without makes w escape the last character of word, wherever the word occurs. It returns w.
func (w *Writer) Without(word string) *Writer {
	w.word = word
	return w
}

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
		if ends := w.endsWord(r); w.harmful(r) || ends {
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

// endsWord reports whether r completes the word that was passed to Without.
func (w *Writer) endsWord(r rune) bool {
	if w.word == "" {
		return false
	}
	w.recent = utf8.AppendRune(w.recent, r)
	w.recent = w.recent[max(0, len(w.recent)-len(w.word)):]
	return string(w.recent) == w.word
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
	return r != '\t' && Clean(string(r)) != string(r)
}
