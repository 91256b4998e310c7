package images

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheIgnoreFileOfADockerfileHasPrecedence(t *testing.T) {
	folder := t.TempDir()
	for name, content := range map[string]string{
		"Dockerfile": "FROM scratch", "Dockerfile.dockerignore": "key.pem", "other.Dockerfile": "FROM scratch",
		".dockerignore": "notes", "key.pem": "the key", "notes": "the notes",
	} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for dockerfile, wantKey := range map[string]bool{"Dockerfile": false, "other.Dockerfile": true} {
		var archive bytes.Buffer
		if err := (Context{Context: folder, Dockerfile: filepath.Join(folder, dockerfile)}).pack(&archive); err != nil {
			t.Fatal(err)
		}
		key, notes := strings.Contains(archive.String(), "the key"), strings.Contains(archive.String(), "the notes")
		if key != wantKey || notes == wantKey {
			t.Errorf("%s: the context has the key: %t; the notes: %t", dockerfile, key, notes)
		}
	}
}
