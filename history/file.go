package history

import (
	"fmt"
	"os" //nolint:depguard // all other files of this package take an io.Reader or io.Writer
)

// ReadFile reads a history in any supported format (see Formats). If the file is truncated, it
// returns the events read so far along with ErrIncomplete.
func ReadFile(name string) (*History, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	h, _, err := Decode(f, name, "")
	if err == nil && (h.Cut || !h.Ended) {
		err = fmt.Errorf("%s: %w", name, ErrIncomplete)
	}
	return h, err
}
