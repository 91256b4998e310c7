// Package all lists all systems under test.
package all

import "github.com/faultline-dev/faultline/clients"

// bugsOf returns the planted bugs of one bundled store.
func bugsOf(system string, bugs []clients.Bug) (own []clients.Bug) {
	for _, b := range bugs {
		if b.System == system {
			own = append(own, b)
		}
	}
	return own
}
