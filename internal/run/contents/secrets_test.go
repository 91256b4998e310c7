package contents_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/internal/run/contents"
)

// withPassword writes a file with a password and a modification time, and reads a subject that has only that file.
func withPassword(t *testing.T, password string, modified time.Time) contents.Contents {
	t.Helper()
	write(t, "redis.conf", "requirepass "+password)
	if err := os.Chtimes("redis.conf", time.Time{}, modified); err != nil {
		t.Fatal(err)
	}
	return contents.Read(t.Context(), contents.Subject{Files: []string{"redis.conf"}})
}

func TestOnlyTheSlowDigestDependsOnTheTextOfAFile(t *testing.T) {
	t.Chdir(t.TempDir())
	at := time.Now()
	first, second := withPassword(t, "tulip77", at), withPassword(t, "a-longer-one", at)
	const file = "the file redis.conf"
	if len(first.Digests) != 2 || first.Digests[file] == "" || first.Digests[file] != second.Digests[file] {
		t.Errorf("got %q and %q", first.Digests, second.Digests)
	}
	if got := second.Differs(first.Digests); got != "the text of a file or of a password has changed" {
		t.Errorf("with another password: got %q", got)
	}
	if got := withPassword(t, "tulip77", at.Add(time.Hour)).Differs(first.Digests); got != "" {
		t.Errorf("after a new checkout: got %q", got)
	}
}

func TestAFileThatWasOnlyWrittenAgainIsNotBlamedAlone(t *testing.T) {
	inProject(t)
	s := contents.Subject{Client: "interpreter lock.py"}
	before := contents.Read(t.Context(), s).Digests
	write(t, "lib/util.py", "new")
	write(t, "lock.py", "old")
	if got := contents.Read(t.Context(), s).Differs(before); got != "the file lock.py or another file has changed" {
		t.Errorf("got %q", got)
	}
}

func TestAHiddenValueCounts(t *testing.T) {
	read := func(line string) contents.Contents {
		return contents.Read(t.Context(), contents.Subject{Hidden: []string{line}})
	}
	before := read("requirepass tulip77").Digests
	if same, other := read("requirepass tulip77").Differs(before), read("requirepass tulip78").Differs(before); same != "" || other == "" {
		t.Errorf("got %q and %q", same, other)
	}
}

func TestTheFastDigestsOfOlderJournalsAreCompared(t *testing.T) {
	t.Chdir(t.TempDir())
	line := fmt.Sprintf(`"redis.conf" 19 %.12x`, sha256.Sum256([]byte("requirepass tulip77")))
	recorded := contents.Digests{"the file redis.conf": fmt.Sprintf("%.12x", sha256.Sum256([]byte(line)))}
	for password, want := range map[string]string{"tulip77": "", "tulip78": "the file redis.conf has changed"} {
		if got := withPassword(t, password, time.Now()).Differs(recorded); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
