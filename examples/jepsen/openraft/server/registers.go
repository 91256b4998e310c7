package main

import (
	"encoding/json"
	"errors"
	"io"
	"sync"

	"github.com/hashicorp/raft"
)

// A command is an entry of the log. F is read, write or cas.
type command struct{ F, Key, Old, Value string }

// registers implements raft.FSM.
type registers struct {
	mu     sync.Mutex
	values map[string]string
}

func (r *registers) Apply(entry *raft.Log) any {
	var c command
	must(0, json.Unmarshal(entry.Data, &c))
	return r.perform(c)
}

func (r *registers) perform(c command) any {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case c.F == "read":
		return r.values[c.Key]
	case c.F == "cas" && r.values[c.Key] != c.Old:
		return false
	}
	r.values[c.Key] = c.Value
	return true
}

func (r *registers) Snapshot() (raft.FSMSnapshot, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	text, err := json.Marshal(r.values)
	return snapshot(text), err
}

func (r *registers) Restore(from io.ReadCloser) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.values)
	return json.NewDecoder(from).Decode(&r.values)
}

// snapshot implements raft.FSMSnapshot.
type snapshot []byte

func (s snapshot) Persist(to raft.SnapshotSink) error {
	if _, err := to.Write(s); err != nil {
		return errors.Join(err, to.Cancel())
	}
	return to.Close()
}

func (snapshot) Release() {}
