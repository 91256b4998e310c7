//go:build !(linux && amd64)

package clockd

import (
	"errors"
	"runtime"

	"github.com/faultline-dev/faultline/docker/pods/clock"
)

// errUnsupported explains why clocks cannot be changed on this machine.
var errUnsupported = errors.New("clock: clocks can be changed on linux/amd64 only, not on " + runtime.GOOS + "/" + runtime.GOARCH + "")

func supported() error { return errUnsupported }

type process struct{ pid int }

func find(int) (*process, error)         { return nil, errUnsupported }
func (*process) hasStub() bool           { return false }
func (*process) set(clock.Skew) error    { return errUnsupported }
func (*process) ahead() (int64, error)   { return 0, errUnsupported }
func (*process) patched() bool           { return false }
func realtime() int64                    { return 0 }
func numericNames(string) ([]int, error) { return nil, errUnsupported }
