package conffile_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/clients/conffile"
)

func saved(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "redis.conf")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestAFileReadsTheSameHoweverItWasSaved(t *testing.T) {
	for name, content := range map[string]string{
		"clean":           "a 1\nb 2\n",
		"Windows":         "\ufeffa 1\r\nb 2\r\n",
		"old Mac":         "a 1\rb 2\r",
		"UTF-16":          "\xff\xfea\x00 \x001\x00\n\x00b\x00 \x002\x00\n\x00",
		"UTF-16 from big": "\xfe\xff\x00a\x00 \x001\x00\n\x00b\x00 \x002\x00\n",
	} {
		files, err := conffile.ReadAll("n2=" + saved(t, content))
		if err != nil || files[0].Text != "a 1\nb 2\n" || files[0].Node != 2 || (files[0].Saved == "") != (name == "clean") {
			t.Errorf("%s: got %+v, %v", name, files, err)
		}
	}
}

func TestWhatIsNoTextFileIsRefused(t *testing.T) {
	for path, want := range map[string]string{
		saved(t, "a\x00b"):                    "expected a text file",
		saved(t, strings.Repeat("a", 1<<21)):  "at most 1 MiB",
		saved(t, "\xff\xfe\n\x00\x00\xd8"):    "line 2 has half a character",
		t.TempDir():                           "expected a regular file",
		filepath.Join(t.TempDir(), "missing"): "no such file",
	} {
		_, err := conffile.ReadAll(path)
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), path) {
			t.Errorf("%s: got %v; want %q", path, err, want)
		}
	}
}

func TestLinesKeepTheirNumbers(t *testing.T) {
	f := conffile.File{Path: "f", Text: "# comment\n\n  a=1  \nb=\\\n  2\n! comment\nc=3"}
	var got []string
	for l := range f.Lines("#!", true) {
		got = append(got, l.Place()+" "+l.Text)
	}
	if want := []string{"f:3 a=1", "f:4 b=2", "f:7 c=3"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestAJoinedFileKeepsThePlacesOfItsLines(t *testing.T) {
	joined := conffile.Join(conffile.File{Path: "f", Text: "# comment\na 1"}, conffile.File{Path: "g", Text: "b 2\n"})
	var got []string
	for l := range joined.Lines("#", false) {
		got = append(got, fmt.Sprint(l.Place(), " in row ", l.Row))
	}
	if want := []string{"f:2 in row 2", "g:1 in row 3"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
