package hunt

import (
	"encoding/json"
	"io"
	"path/filepath"

	"github.com/faultline-dev/faultline/rundir"
)

// Open returns the summary of the hunt in a folder.
func Open(path string) (Summary, error) {
	dir, err := filepath.EvalSymlinks(path) // runs/latest will point elsewhere after the next run
	if err != nil {
		return Summary{}, err
	}
	_, entries, err := read(dir)
	if err != nil {
		return Summary{}, err
	}
	st := replay(entries...)
	st.untried, st.noCrashes = storedReasons(dir)
	return st.summary(dir), nil
}

// maxSummary limits the bytes that are read of hunt.json. That of a hunt of a whole day is far smaller.
const maxSummary = 64 << 20

// storedReasons returns why the hunt has left out searches, which only its summary stores. A hunt that was killed
// has no summary, and then the reasons are "".
func storedReasons(dir string) (untried, noCrashes string) {
	file, err := (&rundir.Folder{Path: dir}).Open(summaryFile)
	if err != nil {
		return "", ""
	}
	defer file.Close()
	var stored struct {
		Untried   string `json:"untried"`
		NoCrashes string `json:"no_crashes"`
	}
	_ = json.NewDecoder(io.LimitReader(file, maxSummary)).Decode(&stored) // the journal has all that the verdict needs
	return stored.Untried, stored.NoCrashes
}

// WritePage replaces the page in the hunt's folder.
func (s Summary) WritePage() error {
	folder := &rundir.Folder{Path: s.Folder}
	return folder.WriteFile(pageFile, func(w io.Writer) error { return s.WriteHTML(w, s.Folder) })
}
