package main

import (
	"context"
	"time"

	"github.com/faultline-dev/faultline/internal/base/wait"
)

const (
	// renewalsPerLease leaves the time to repeat a renewal that has failed.
	renewalsPerLease = 4
	// retryPause keeps a loop from using a whole processor.
	retryPause = 20 * time.Millisecond
)

// A renewal extends a lease in the background.
type renewal struct {
	lease time.Duration
	// extend reports whether the lease no longer exists.
	extend func(context.Context) (gone bool, _ error)
	lost   func()
}

// start renews a lease whose request was sent at a time, until stop is called or the lease is lost.
func (r renewal) start(sent time.Time) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		r.keep(ctx, sent)
		if ctx.Err() == nil {
			r.lost()
		}
	}()
	return func() {
		cancel()
		<-done
	}
}

func (r renewal) keep(ctx context.Context, renewed time.Time) {
	period := r.lease / renewalsPerLease
	for wait.Sleep(ctx, max(retryPause, period-time.Since(renewed))) == nil {
		if check("lease-nearly-over", time.Since(renewed) > r.lease-period) {
			return
		}
		sent, gone := time.Now(), false
		limited, cancel := context.WithTimeout(ctx, period)
		err := request("renew", func() (err error) {
			gone, err = r.extend(limited)
			return err
		})
		cancel()
		if check("lease-gone", gone) {
			return
		}
		if err == nil {
			renewed = sent
		}
	}
}
