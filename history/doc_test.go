package history_test

import (
	"encoding/json"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/history"
)

// TestFormatIsDocumented compares docs/reference/history-format.md with the events that are written.
func TestFormatIsDocumented(t *testing.T) {
	page, err := os.ReadFile("../docs/reference/history-format.md")
	if err != nil {
		t.Fatal(err)
	}
	event := history.Event{
		Index: 1, Time: 1, Process: 1, Type: history.Fail, F: "cas", Key: "k", Value: 1, Observed: &history.Seen{Value: 2},
		Node: "n1", Server: "n2", Error: "error", Version: 1, Form: "script",
	}
	for i, v := 0, reflect.ValueOf(event); i < v.NumField(); i++ {
		if v.Field(i).IsZero() {
			t.Errorf("this test does not set the field %s", v.Type().Field(i).Name)
		}
	}
	line, err := history.AppendJSON(nil, event)
	if err != nil {
		t.Fatal(err)
	}
	written := map[string]any{}
	if err := json.Unmarshal(line, &written); err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "\n## Fields\n")
	table, _, _ = strings.Cut(table, "\n## ")
	var documented []string
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)` ").FindAllStringSubmatch(table, -1) {
		documented = append(documented, row[1])
	}
	slices.Sort(documented)
	if fields := slices.Sorted(maps.Keys(written)); !slices.Equal(documented, fields) {
		t.Errorf("documented fields: %v\nwritten fields:    %v", documented, fields)
	}

	examples := regexp.MustCompile(`(?m)^ *(\{"index".*\})$`).FindAllStringSubmatch(string(page), -1)
	types := map[history.Type]bool{}
	for _, m := range examples {
		for e, err := range history.Scan(strings.NewReader(m[1]+"\n"+`{"end":true}`), "example") {
			if err != nil {
				t.Errorf("%v: %s", err, m[1])
				break
			}
			types[e.Type] = true
			if again, err := history.AppendJSON(nil, e); err != nil || string(again) != m[1] {
				t.Errorf("faultline writes %s, %v\nthe page shows   %s", again, err, m[1])
			}
		}
	}
	if len(types) != 4 {
		t.Errorf("%d examples show the types %v, not all four", len(examples), types)
	}
}
