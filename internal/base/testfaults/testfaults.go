// Package testfaults remembers the faults that a Go test has injected itself. Package faultlinetc notes them, and
// package faultlinetest shows them in a failure. The two share nothing but the test.
package testfaults

import (
	"slices"
	"strings"
	"sync"
	"time"
)

// A Fault is one fault of a test.
type Fault struct {
	// Kind is a word such as "kill", and Nodes are its targets.
	Kind  string
	Nodes []string
	// End is zero while the fault lasts.
	Start, End time.Time

	test string
}

// Test is the part of testing.TB that this package needs.
type Test interface {
	Name() string
	Cleanup(f func())
}

var noted struct { //nolint:gochecknoglobals // see the package comment
	sync.Mutex
	faults []*Fault
}

// Begin notes that a fault starts now. The fault is forgotten at the end of the test.
func Begin(t Test, kind string, nodes ...string) (end func()) {
	f := &Fault{Kind: kind, Nodes: nodes, Start: time.Now(), test: t.Name()}
	t.Cleanup(func() {
		noted.Lock()
		defer noted.Unlock()
		noted.faults = slices.DeleteFunc(noted.faults, func(other *Fault) bool { return other == f })
	})
	noted.Lock()
	defer noted.Unlock()
	noted.faults = append(noted.faults, f)
	return func() {
		noted.Lock()
		defer noted.Unlock()
		f.End = time.Now()
	}
}

// Of returns the faults of a test and of the tests that contain it, in the order of their starts.
func Of(t Test) (all []Fault) {
	noted.Lock()
	defer noted.Unlock()
	for _, f := range noted.faults {
		if strings.HasPrefix(t.Name()+"/", f.test+"/") {
			all = append(all, *f)
		}
	}
	return all
}
