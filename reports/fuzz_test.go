package reports

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/synthetic"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// FuzzFolder checks that no test.json, results.json or nodes.json makes a report panic.
func FuzzFolder(f *testing.F) {
	folder := synthetic.Folder(f, 50, nil)
	test, err := folder.Read(rundir.TestFile)
	if err != nil {
		f.Fatal(err)
	}
	results, err := folder.Read(rundir.ResultsFile)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(test, results, []byte(`[{"name":"n1","status":"up","programs":[{"command":["a"],"env":{"a":"b"},"files":{"a":"b"}}]}]`))
	f.Add([]byte(`{}`), []byte(`{"anomalies":[{"name":"x","ops":[-1,99999]}],"faults":[{"start":-9}],"checks":[{}]}`), []byte(`[null]`))
	f.Fuzz(func(t *testing.T, test, results, nodes []byte) {
		for name, b := range map[string][]byte{rundir.TestFile: test, rundir.ResultsFile: results, rundir.NodesFile: nodes} {
			if err := os.WriteFile(filepath.Join(folder.Path, name), b, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		_, _ = folder.Test()
		res, err := folder.Results()
		if err != nil {
			return
		}
		h, err := folder.History()
		if err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		if err := Text(&out, res, h, TextOptions{}); err != nil {
			t.Error(err)
		}
		_ = Render(folder) // an error is allowed
	})
}
