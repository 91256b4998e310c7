package journal_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/base/journal"
)

func TestAnIncompleteLineIsReplaced(t *testing.T) {
	for _, whole := range []string{"", "1\n", "1\n2\n"} {
		for _, torn := range []string{"", "[3", strings.Repeat("3", 200_000)} {
			path := filepath.Join(t.TempDir(), "journal")
			if err := os.WriteFile(path, []byte(whole+torn), 0o600); err != nil {
				t.Fatal(err)
			}
			f, err := journal.Open(path)
			if err != nil {
				t.Fatal(err)
			}
			if err := errors.Join(f.Add(4), f.Close()); err != nil {
				t.Fatal(err)
			}
			if got, err := os.ReadFile(path); string(got) != whole+"4\n" {
				t.Errorf("%q and %d bytes became %.20q, %v", whole, len(torn), got, err)
			}
		}
	}
}

func TestAJournalHasOneWriter(t *testing.T) {
	path := filepath.Join(t.TempDir(), "journal")
	first, err := journal.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = first.Close() }()
	if _, err := journal.Open(path); !errors.Is(err, journal.ErrInUse) {
		t.Errorf("got %v", err)
	}
}
