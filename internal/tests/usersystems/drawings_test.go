package usersystems_test

import (
	"compress/flate"
	"encoding/base64"
	"html"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
)

var drawings = regexp.MustCompile(`<div id="drawings" hidden>(.*?)</div>`)

// unpackDrawings returns Porcupine's own page, which the page at path contains in a packed form.
func unpackDrawings(t *testing.T, path string) []byte {
	t.Helper()
	page, err := os.ReadFile(path)
	packed := drawings.FindSubmatch(page)
	if packed == nil {
		t.Fatalf("%s has no drawings: %v", path, err)
	}
	text := strings.NewReader(html.UnescapeString(string(packed[1])))
	unpacked, err := io.ReadAll(flate.NewReader(base64.NewDecoder(base64.StdEncoding, text)))
	if err != nil {
		t.Fatal(err)
	}
	return unpacked
}
