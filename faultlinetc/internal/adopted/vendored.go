//go:build vendored

package adopted

import _ "github.com/faultline-dev/faultline/docker/helper/agents" // see package helper
