//go:build faultline_demo

package all

import "github.com/faultline-dev/faultline/clients"

// environments returns only local processes, so that `make demo` can start before Docker and Kubernetes are compiled.
func environments() []clients.Environment { return []clients.Environment{clients.Local()} }
