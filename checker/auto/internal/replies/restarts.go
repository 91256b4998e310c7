package replies

import (
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
)

// This file checks keys whose versions begin again after a delete, as those of etcd's field "version" do.
// One number then belongs to several changes, so only a search can tell which of them an answer has seen.

// firstVersion is the highest version with which stores begin to count the changes of a key.
const firstVersion = 1

// restarts reports whether the key may have been created twice with the first version.
func (t *timeline) restarts() bool {
	isFirst := func(st stamp) bool { return st.version == firstVersion }
	return t.deletes > 0 && t.creations > 1 && slices.ContainsFunc(t.stamps, isFirst)
}

// checkRestarts checks the versions of the given keys.
func (c *stampCheck) checkRestarts(keys map[int]bool) checker.Result {
	s, h := c.Subject, c.H
	r := s.Search(func(i int, e *history.Event) {
		switch {
		case e.Type == history.Invoke && h.Type(i) == history.Info:
			e.Value = []any{e.Value, int64(0), false}
		case e.Type == history.Invoke:
			e.Value = []any{e.Value, c.versionOf(i), h.Type(i) == history.Fail}
		case !keys[h.KeyID(i)]:
			e.Type = history.Fail
		case e.Type == history.Fail && h.F(i) == "cas" && c.versionOf(i) > 0:
			e.Type, e.Value = history.OK, []any{refused, nil}
		case s.updates(i):
			e.Value = nil
		}
	}, sequential(versioned{value: encode(s.Initial)}, stepRestarting))
	if r.Verdict == checker.Invalid && s.Weak {
		return unknown("the versions of a key begin again after a delete, and only the level linearizable can check those")
	}
	s.Note("the versions of a key may begin again after a delete")
	return s.explained(r, func(i int) string {
		if c.versionOf(i) == 0 {
			return ""
		}
		return fmt.Sprintf(" with version %d", c.versionOf(i))
	})
}

// stepRestarting expects the argument [argument, returned version or 0, whether it failed]. The version of the
// state is the lowest that the key can have.
func stepRestarting(s versioned, op history.Operation) (versioned, bool) {
	in, _ := op.In.([]any)
	op.In = in[0]
	returned, _ := in[1].(int64)
	if in[2] == true {
		return s, returned >= s.version
	}
	value, ok := stepRegister(s.value, op)
	switch {
	case op.F == "read" || op.F == "get":
		return s, ok && (returned == 0 || returned >= s.version)
	case op.F == "delete":
		return versioned{}, ok
	case returned == 0:
		return versioned{value, s.version}, ok
	}
	return versioned{value, returned}, ok && returned > s.version
}
