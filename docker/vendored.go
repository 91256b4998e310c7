//go:build vendored

package docker

import _ "github.com/faultline-dev/faultline/docker/helper/janitor" // see package helper
