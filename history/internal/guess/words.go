package guess

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Check returns an error if a mapping has a meaning that is not among the known ones.
func Check(flag string, m map[string]string, known []string) error {
	for _, name := range slices.Sorted(maps.Keys(m)) {
		if !slices.Contains(known, m[name]) {
			return fmt.Errorf("%s %s=%s: unknown meaning %[3]q; expected one of %s",
				flag, name, m[name], strings.Join(known, ", "))
		}
	}
	return nil
}

// Words maps words to their meanings. Letter case and the colon of a keyword do not matter. A word
// that ends with * stands for all that begin like it.
type Words struct {
	meanings map[string]string
	prefixes []string // the longest first
}

// NewWords returns the Words of a user's mapping.
func NewWords(m map[string]string) Words {
	w := Words{meanings: map[string]string{}}
	for _, word := range slices.Sorted(maps.Keys(m)) {
		w.meanings[plain(word)] = m[word]
		if prefix, ok := strings.CutSuffix(plain(word), "*"); ok {
			w.prefixes = append(w.prefixes, prefix)
		}
	}
	slices.SortStableFunc(w.prefixes, func(a, b string) int { return len(b) - len(a) })
	return w
}

func plain(word string) string {
	return strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(word, ":"), "::", ":"))
}

// Of returns the meaning of a word, or "".
func (w Words) Of(word string) string { return w.find("", plain(word)) }

// In returns the meaning that was given as OPERATION:WORD, or "".
func (w Words) In(operation, word string) string { return w.find(plain(operation)+":", plain(word)) }

func (w Words) find(scope, word string) string {
	if meaning, ok := w.meanings[scope+word]; ok {
		return meaning
	}
	for _, prefix := range w.prefixes {
		if len(prefix) >= len(scope) && strings.HasPrefix(scope+word, prefix) {
			return w.meanings[prefix+"*"]
		}
	}
	return ""
}
