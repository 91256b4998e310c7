package runner

import (
	"context"
	"time"

	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/crashfs"
)

const (
	// lull is how long the folders must stay unchanged. Servers often write in intervals of 100 ms.
	lull     = 120 * time.Millisecond
	lullPoll = 20 * time.Millisecond
	// lullWaitMax limits one wait. After restlessMax of them in vain, the server is taken to write all the time.
	lullWaitMax = 2 * time.Second
	restlessMax = 2
)

// silence waits for the work that servers do in the background, such as after a task has returned.
type silence struct {
	disks    crashfs.Disks
	restless int
}

// await returns when no folder has changed for some time.
func (s *silence) await(ctx context.Context) {
	began := time.Now()
	changed, known := began, s.operations(ctx)
	for time.Since(changed) < lull && wait.Sleep(ctx, lullPoll) == nil {
		if time.Since(began) > lullWaitMax {
			s.restless++
			return
		}
		if n := s.operations(ctx); n != known && s.restless < restlessMax {
			changed, known = time.Now(), n
		}
	}
}

func (s *silence) operations(ctx context.Context) (sum int) {
	for _, d := range s.disks.DataFolders() {
		n, _ := s.disks.Operations(ctx, d) // fetching the recording will report a node that does not answer
		sum += n
	}
	return sum
}
