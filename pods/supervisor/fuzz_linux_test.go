package supervisor

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"testing"
)

// FuzzFiles checks that no output of a system and no request for files causes a panic.
func FuzzFiles(f *testing.F) {
	for _, op := range []string{opLog, opArchive, opWipe, opWrite} {
		f.Add([]byte("a\n\nb"), []byte(`{"op":"`+op+`","offset":1,"mode":420,"data":"YQ=="}`))
	}
	f.Add([]byte("a\n"), []byte(`{"op":"log","offset":-1}`))
	f.Fuzz(func(t *testing.T, output, body []byte) {
		var q request
		if json.Unmarshal(body, &q) != nil {
			return
		}
		folder := t.TempDir()
		log, err := unnamed(folder)
		if err != nil {
			t.Fatal(err)
		}
		defer log.Close()
		q.Path = filepath.Join(t.TempDir(), "file") // requests are signed, so they may name any path
		all := files{log: log}
		all.record(bytes.NewReader(output))
		_, _ = fileOp(q)
		_, _ = all.readLog(q.Offset)
		if a, err := all.readArchive(request{Path: folder, Offset: q.Offset}); err != nil || len(a.Data) == 0 {
			t.Errorf("an archive of %d bytes, %v", len(a.Data), err)
		}
	})
}
