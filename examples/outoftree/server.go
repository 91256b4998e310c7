package main

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"reflect"
	"sync"
)

// store is the system under test: a map that clients use over HTTP.
type store struct {
	mu   sync.Mutex
	data map[string]any
	log  *os.File // receives every change before the reply is sent; nil if the data is only in memory
}

// serve runs a node. If file is not "", the node keeps its data there.
func serve(addr, file string) error {
	s := &store{data: map[string]any{}}
	if file != "" {
		if err := s.restore(file); err != nil {
			return err
		}
	}
	return http.ListenAndServe(addr, s)
}

// ServeHTTP implements http.Handler.
func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var q request
	if err := json.NewDecoder(r.Body).Decode(&q); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.data[q.Key]
	swapped := q.Op == "write" || q.Op == "cas" && reflect.DeepEqual(before, q.Old)
	if swapped {
		if s.log != nil && (json.NewEncoder(s.log).Encode(q) != nil || s.log.Sync() != nil) {
			os.Exit(1) // after a failed write, the content of the file is unknown
		}
		s.data[q.Key] = q.New
	}
	_ = json.NewEncoder(w).Encode(map[string]any{"Value": before, "Swapped": swapped})
}

// restore replays the change log and keeps it open for appending.
func (s *store) restore(file string) (err error) {
	if s.log, err = os.OpenFile(file, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600); err != nil {
		return err
	}
	for changes := json.NewDecoder(s.log); ; {
		var q request
		end := changes.InputOffset()
		switch err := changes.Decode(&q); {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF): // the node was killed while it wrote the last change
			return s.log.Truncate(end)
		case err != nil:
			return err
		}
		s.data[q.Key] = q.New
	}
}
