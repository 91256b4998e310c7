// Package guide explains each anomaly to a reader who meets it for the first time. `faultline list anomalies NAME`
// prints these texts.
//
// Each file in the folder topics has the anomalies of one checker. An entry looks like this:
//
//	== stale-read
//	- Client 1 writes x = 1.
//	- Client 2 reads x = nothing.
//	why: The write had returned before the read began.
//	causes: A replica answers from its own data.
//	next: Find the node that answered.
//
// An indented line continues the line above it. The fields before a file's first entry apply to all entries that
// lack them. The tests turn the sentences of each example into a history, and give it to the checker.
package guide

import (
	"embed"
	"io/fs"
	"path"
	"strings"
)

//go:embed topics/*.txt
var entries embed.FS

// HowToRead explains the order of the steps in all examples.
const HowToRead = "Each step ends before the next one begins, unless it says otherwise."

// An Entry explains one anomaly.
type Entry struct {
	// Example has the steps of a tiny history with the anomaly. Why says what is wrong with that history.
	Example []string `json:"example"`
	Why     string   `json:"why"`
	// Causes has the usual causes, and Next says what to do.
	Causes string `json:"causes"`
	Next   string `json:"next"`

	topic string
}

// All returns the entries by the names of their anomalies.
func All() map[string]*Entry {
	all := map[string]*Entry{}
	files, _ := fs.Glob(entries, "topics/*.txt") // the pattern is valid
	for _, file := range files {
		text, _ := entries.ReadFile(file) // the file is embedded
		parse(all, strings.TrimSuffix(path.Base(file), ".txt"), string(text))
	}
	return all
}

// parse adds the entries in the text of a topic to all.
func parse(all map[string]*Entry, topic, text string) {
	defaults := &Entry{topic: topic}
	entry := defaults
	for line := range strings.SplitSeq(strings.ReplaceAll(text, "\n  ", " "), "\n") {
		field, value, _ := strings.Cut(line, " ")
		switch field {
		case "==":
			entry = new(*defaults)
			all[value] = entry
		case "-":
			entry.Example = append(entry.Example, value)
		case "why:":
			entry.Why = value
		case "causes:":
			entry.Causes = value
		case "next:":
			entry.Next = value
		}
	}
}
