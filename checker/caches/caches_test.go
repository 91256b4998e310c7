package caches_test

import (
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/checker/checkertest"
)

func TestHistories(t *testing.T) {
	checkertest.Run(t, "testdata", func(command string) checker.Checker {
		switch command {
		case "both":
			return caches.New(caches.Options{Earliest: true, Latest: true, Tolerance: 2 * time.Millisecond})
		case "earliest":
			return caches.New(caches.Options{Earliest: true})
		}
		return nil
	})
}

func TestStops(t *testing.T) {
	t.Parallel()
	checkertest.Stops(t, caches.New(caches.Options{}), func(i int64) (f string, in, out any) {
		if i%2 == 0 {
			return caches.Set, map[string]any{"v": i}, nil
		}
		return caches.Get, nil, i - 1
	})
}
