package fileformat

import (
	"errors"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/base/badinput"
)

func TestOnlyNewerFormatsAreRefused(t *testing.T) {
	for _, text := range []string{
		`{"format": 1}`, `{"format": 2}`, `{}`, `{"nested": {"format": 3}}`, `[]`, `{"format": "three"}`, `{"form`,
	} {
		err := CheckJSON([]byte(text), 2)
		if err != nil {
			t.Errorf("%s: %v", text, err)
		}
	}
	err := CheckJSON([]byte(`{"novelty": [true], "format": 3}`), 2)
	if !errors.Is(err, ErrNewer) || !errors.Is(err, badinput.Err) {
		t.Fatalf("got %v, want bad input that is newer", err)
	}
	if !strings.Contains(err.Error(), "format 3") || !strings.Contains(err.Error(), "up to 2") {
		t.Errorf("the error lacks one of the two numbers: %v", err)
	}
}
