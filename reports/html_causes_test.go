package reports

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestNotableLogs(t *testing.T) {
	dir := t.TempDir()
	var log strings.Builder
	log.WriteString("2026-01-01T00:00:00Z [WRN] before the run\n2026-01-01T00:00:02Z [INF] Route connection created\n")
	for i := range 2 * notableLines {
		fmt.Fprintf(&log, "2026-01-01T00:00:03Z [WRN] noise %s\n", strings.Repeat("x", i))
	}
	log.WriteString("2026-01-01T00:00:04Z Truncating to offset 21\n2026-01-01T00:00:05Z Truncating to offset 305\n")
	if err := os.MkdirAll(filepath.Join(dir, "nodes", "n1"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "nodes", "n1", "db.log"), []byte(log.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	logs := notableLogs(dir, time.Date(2026, 1, 1, 0, 0, 1, 0, time.UTC))
	if len(logs) != 1 || logs[0].Name != "n1/db.log" || len(logs[0].Lines) != notableLines {
		t.Fatalf("%+v", logs)
	}
	first, last := logs[0].Lines[0], logs[0].Lines[notableLines-1]
	if !strings.Contains(first.Text, "noise") || !strings.HasSuffix(last.Text, "offset 21") || last.Count != 2 || last.last != 4*time.Second {
		t.Errorf("first line %+v, last line %+v", first, last)
	}
}
