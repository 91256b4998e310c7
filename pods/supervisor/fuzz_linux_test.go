package supervisor

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"testing"
)

// FuzzFiles checks that no output of a system and no request for files causes a panic or an answer
// that is too long for the agent.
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
		q.Path = t.TempDir() // requests are signed, so they may name any path
		log, err := unnamed(q.Path)
		if err != nil {
			t.Fatal(err)
		}
		defer log.Close()
		if q.Op == opWrite {
			q.Path = filepath.Join(q.Path, "file")
		}
		all := files{log: log}
		all.record(bytes.NewReader(output))
		if b, _ := all.do(q); len(b) > chunk {
			t.Errorf("an answer of %d bytes", len(b))
		}
	})
}
