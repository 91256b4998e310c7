package storedfields

import (
	"encoding/json"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

type promoted struct {
	Started time.Time `json:"started,omitzero"`
}

type ownEncoding struct{ Seconds int }

func (o ownEncoding) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]int{"ms": 1000 * o.Seconds})
}

type tree struct {
	Leaf     bool   `json:"leaf,omitempty"`
	Branches []tree `json:"branches,omitempty"`
}

func TestFieldsAreThoseOfTheJSON(t *testing.T) {
	type entry struct {
		promoted

		Untagged uint8
		Skipped  string                `json:"-"`
		Shares   map[string][2]float64 `json:"shares,omitempty"`
		Limit    *ownEncoding          `json:"limit,omitempty"`
		Detail   json.RawMessage       `json:"detail"`
		Value    any                   `json:"value"`
		Tree     tree                  `json:"tree"`
	}
	got, err := fieldsOf(entry{}, []promoted{})
	want := []string{
		".Untagged number", ".detail any", ".limit.ms number", ".shares.*[] number", ".started string",
		".tree.branches[].leaf boolean", ".tree.leaf boolean", ".value any", "[].started string",
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestWhichChangesAreAllowed(t *testing.T) {
	old, err := parseLayout(layout{2, []string{".a number", ".b string"}}.String())
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		now  layout
		want string // a part of the error; "" for none
	}{
		{layout{2, []string{".a number", ".b string"}}, ""},
		{layout{3, []string{".a number", ".b string"}}, ""},
		{layout{3, []string{".a number", ".b string", ".c string"}}, ""},
		{layout{2, []string{".a number", ".b string", ".format number"}}, ""},
		{layout{2, []string{".a number", ".b string", ".c string"}}, "raise the format to 3"},
		{layout{3, []string{".a number"}}, ".b string"},
		{layout{3, []string{".a string", ".b string"}}, ".a number"},
		{layout{1, []string{".a number", ".b string"}}, "the last release wrote 2"},
	} {
		err := c.now.follows(old)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: got %v, want %q", c.now, err, c.want)
		}
	}
}

// TestEachListIsChecked notices a call of Check that was lost, or has a misspelled name.
func TestEachListIsChecked(t *testing.T) {
	checked := map[string]bool{}
	call := regexp.MustCompile(`storedfields\.Check\(t, "([^"]+)"`)
	module := os.DirFS("../../..")
	err := fs.WalkDir(module, ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := fs.ReadFile(module, path)
		for _, match := range call.FindAllSubmatch(source, -1) {
			checked[listOf(string(match[1]))] = true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	lists, err := fs.Glob(released, listOf("*"))
	if err != nil || len(lists) == 0 {
		t.Fatalf("no lists are recorded: %v", err)
	}
	for _, list := range lists {
		if !checked[list] {
			t.Errorf("no test calls storedfields.Check for %s", list)
		}
	}
}
