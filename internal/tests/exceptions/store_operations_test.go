package exceptions_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/history"
)

// work performs random operations at the primaries for some time.
func (s *store) work(during time.Duration) {
	for end := s.now + during; s.now < end; s.now += 100 * time.Millisecond {
		for _, node := range append([]string{"n3"}, s.primaries...) {
			if s.rng.IntN(3) == 0 {
				s.read(node, s.keyAt(node))
			} else {
				s.write(node, s.keyAt(node))
			}
		}
	}
}

// keyAt returns the key that the shard of a node uses now. Keys change, so that later writes do not hide each loss.
func (s *store) keyAt(node string) string {
	shard := "a"
	if node == "n3" {
		shard = "b"
	}
	return fmt.Sprint(shard, int(s.now/(2*time.Second)))
}

// readAll reads each key at its primary, and empties the queues.
func (s *store) readAll() {
	for _, key := range slices.Sorted(maps.Keys(s.keys)) {
		node := s.primaries[0]
		if strings.HasPrefix(key, "b") {
			node = "n3"
		}
		for s.Workload == "queue" && len(s.values(node, key)) > 0 {
			s.read(node, key)
		}
		s.read(node, key)
	}
}

func (s *store) write(node, key string) {
	var value any = int64(len(s.events) + 1)
	f, in := "write", value
	switch s.Workload {
	case "set":
		f = "add"
	case "counter":
		f, in = "add", int64(1)
	case "cache":
		f, in = "set", map[string]any{"v": value, "ttl_ns": int64(0)}
	case "queue":
		f = "enqueue"
	}
	s.keys[key] = true
	s.perform(history.Event{F: f, Key: key, Node: node, Value: in}, in)
	s.logs[node] = append(s.logs[node], history.Event{Key: key, Value: value, Time: s.now})
}

func (s *store) read(node, key string) {
	values := s.values(node, key)
	op := history.Event{F: "read", Key: key, Node: node}
	var out any
	if len(values) > 0 {
		out = values[len(values)-1]
	}
	switch s.Workload {
	case "set":
		out = values
	case "counter":
		out = int64(len(values))
	case "cache":
		op.F = "get"
	case "queue":
		op.F = "dequeue"
		if out != nil {
			out = values[0]
			s.logs[node] = append(s.logs[node], history.Event{F: op.F, Key: key, Time: s.now})
		}
	}
	s.perform(op, out)
}

// values returns what the log of a node has written to a key, without the dequeued elements.
func (s *store) values(node, key string) []any {
	values := []any{}
	for _, entry := range s.logs[node] {
		switch {
		case entry.Key != key:
		case entry.F == "dequeue":
			values = values[1:]
		default:
			values = append(values, entry.Value)
		}
	}
	return values
}

func (s *store) perform(op history.Event, out any) {
	s.add(op)
	op.Type, op.Value = history.OK, out
	s.add(op)
}
