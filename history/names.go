package history

import "github.com/faultline-dev/faultline/history/internal/guess"

// Names tells Load what the names and words in a file mean. It overrides what Load would guess.
// docs/reference/history-format.md describes the meanings.
type Names struct {
	// Fields maps names of fields to meanings such as "key", "applied" or "ignore".
	Fields map[string]string
	// Operations maps names or codes of operations to others, such as "0" to "get".
	Operations map[string]string
	// Outcomes maps types, statuses and errors to "ok", "fail", "info", "absent", "invoke" or "return".
	// A word of the form "dequeue:-1" applies to one operation, and also to its replies.
	Outcomes map[string]string
}

// IsZero reports whether n maps nothing.
func (n Names) IsZero() bool { return len(n.Fields)+len(n.Operations)+len(n.Outcomes) == 0 }

// Validate returns an error if n has an unknown meaning.
func (n Names) Validate() error { return guess.Names(n).Validate() }
