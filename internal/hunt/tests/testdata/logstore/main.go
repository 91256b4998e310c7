// Logstore is a store of registers on one node, with a log and snapshots. It loses data only if it crashes
// between two file operations of a snapshot.
//
//	logstore LISTEN DATA
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"
)

// snapshotEvery is the number of writes between two snapshots.
const snapshotEvery = 15

type store struct {
	mu     sync.Mutex
	values map[string]string
	log    *os.File
	writes int
}

func main() {
	s := &store{values: map[string]string{}}
	must(os.Chdir(os.Args[2]))
	if b, err := os.ReadFile("snapshot"); err == nil {
		must(json.Unmarshal(b, &s.values))
	}
	b, _ := os.ReadFile("log")
	whole := string(b[:strings.LastIndexByte(string(b), '\n')+1])
	for line := range strings.Lines(whole) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		s.values[key] = value
	}
	s.openLog()
	must(errors.Join(s.log.Truncate(int64(len(whole))), s.log.Sync()))
	must((&http.Server{Addr: os.Args[1], Handler: s, ReadHeaderTimeout: time.Minute}).ListenAndServe())
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func (s *store) openLog() {
	var err error
	s.log, err = os.OpenFile("log", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	must(err)
}

func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch value, exists := s.values[r.URL.Path]; {
	case err != nil:
		w.WriteHeader(http.StatusBadRequest)
	case r.Method == http.MethodPut:
		_, err := fmt.Fprintf(s.log, "%s %s\n", r.URL.Path, body)
		must(errors.Join(err, s.log.Sync()))
		s.values[r.URL.Path] = string(body)
		if s.writes++; s.writes%snapshotEvery == 0 {
			s.snapshot()
		}
	case exists:
		_, _ = io.WriteString(w, value)
	default:
		w.WriteHeader(http.StatusNotFound)
	}
}

func (s *store) snapshot() {
	f, err := os.Create("snapshot.new")
	must(err)
	must(errors.Join(json.NewEncoder(f).Encode(s.values), f.Sync(), f.Close(), s.log.Close()))
	must(os.Remove("log")) // the bug: this must come after the rename
	must(os.Rename("snapshot.new", "snapshot"))
	s.openLog()
}
