package diskd

import (
	"math/rand/v2"
	"path/filepath"
	"testing"

	"github.com/faultline-dev/faultline/docker/pods/disk"
)

func TestAPowerCutKeepsAllThatCameBeforeSyncAll(t *testing.T) {
	for seed := range uint64(20) {
		l := recordingLab(t)
		l.scribble(rand.New(rand.NewPCG(seed, 0)))
		l.j.syncAll(filepath.Join(l.Folder, disk.FilesDir))
		want := l.stored().Hash()

		states := lastStates(l.j.endRecording())
		if _, kept := states[want]; !kept || len(states) != 1 {
			t.Errorf("seed %d: a crash after the sync can leave %d states; want only the whole folder", seed, len(states))
		}
		l.put("later", "unsynced", false)
		l.j.freeze()
		l.j.lose(disk.Request{}, false)
		if l.stored().Hash() != want {
			t.Errorf("seed %d: a power cut has not led back to the folder at the sync", seed)
		}
	}
}
