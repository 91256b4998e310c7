package tests_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/faultline-dev/faultline/internal/tests/synthetic"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func compileSchema(t *testing.T) *jsonschema.Schema {
	t.Helper()
	file, err := os.Open("../rundir/schema/results.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	doc, err := jsonschema.UnmarshalJSON(file)
	if err != nil {
		t.Fatal(err)
	}
	c := jsonschema.NewCompiler()
	if err = c.AddResource("results.schema.json", doc); err != nil {
		t.Fatal(err)
	}
	s, err := c.Compile("results.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestResultsFollowTheSchema validates empty results and those of valid, invalid, unknown and
// failed runs.
func TestResultsFollowTheSchema(t *testing.T) {
	t.Parallel()
	s := compileSchema(t)
	valid := func(name string, b []byte) {
		doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(b))
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Validate(doc); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	for name, shape := range synthetic.Situations() {
		f := synthetic.Folder(t, 200, shape)
		b, err := os.ReadFile(filepath.Join(f.Path, rundir.ResultsFile))
		if err != nil {
			t.Fatal(err)
		}
		valid(name, b)
	}
	var b bytes.Buffer
	if err := new(rundir.Results).Encode(&b); err != nil {
		t.Fatal(err)
	}
	valid("empty", b.Bytes())
	bad, err := jsonschema.UnmarshalJSON(strings.NewReader(strings.Replace(b.String(), `"unknown"`, `"perhaps"`, 1)))
	if err != nil {
		t.Fatal(err)
	}
	if s.Validate(bad) == nil {
		t.Error("the schema takes any verdict")
	}
}
