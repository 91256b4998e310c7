package tools_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// The source of a small API, in which users reach internal types through an alias and through another package.
const (
	internalSource = `package hunt
		type Summary struct {
			Findings []Finding
			Tallies  map[Kind]*Tally
			Reader   Reader
		}
		func (Summary) Table() Table { return Table{} }
		type Finding struct {
			Status string ` + "`json:\"status\"`" + `
			Causes []Finding
			hidden int
		}
		func (*Finding) Accepted() bool { return false }
		type Kind struct{ Fault string }
		type Tally struct{ Tried int }
		type Table struct{ Rows int }
		type Reader interface{ Next() Entry }
		type Entry struct{ Line int }
		type Limits struct{ Runs int }
		type Unreachable struct{ Anything int }`
	rootSource = `package faultline
		import hunt "` + module + `/internal/hunt"
		type Hunt = hunt.Summary`
	clientsSource = `package clients
		import hunt "` + module + `/internal/hunt"
		func Limit(hunt.Limits) {}`
)

func TestAPIIncludesReachableInternalTypes(t *testing.T) {
	for _, c := range []struct {
		change  string
		replace []string // pairs of old and new text
		want    string   // a part of the complaint; "" for none
	}{
		{"nothing", nil, ""},
		{"another package", []string{"hunt", "engine"}, ""},
		{"other names", []string{"Summary", "Outcome", "Tally", "Count", "Limits", "Budget", "Entry", "Record"}, ""},
		{"a new field", []string{"Findings []Finding", "Best Finding; Findings []Finding"}, ""},
		{"what users cannot reach", []string{"hidden int", "", "Anything int", ""}, ""},
		{"a field of the alias is gone", []string{"Reader   Reader", ""}, "Hunt.Reader: removed"},
		{"a nested field is gone", []string{"Causes []Finding", ""}, "Hunt.Findings[]).Causes: removed"},
		{"a field is gone after a move", []string{"hunt", "engine", "Tried int", ""}, "Tallies[]).Tried: removed"},
		{"a field has another type", []string{"Tried int", "Tried string"}, "Tried: changed from int to string"},
		{"a list is now a pointer", []string{"Findings []Finding", "Findings *Finding"}, "Hunt.Findings: changed"},
		{"a method is gone", []string{"Accepted()", "Known()"}, "Accepted: removed"},
		{"a method has a parameter", []string{"Accepted()", "Accepted(int)"}, "Accepted: changed"},
		{"a field of a key is gone", []string{"Fault string", ""}, "Fault: removed"},
		{"a field of a result is gone", []string{"Rows int", ""}, "Rows: removed"},
		{"a field behind an interface is gone", []string{"Line int", ""}, "Line: removed"},
		{"a field of a parameter is gone", []string{"Runs int", ""}, "Runs: removed"},
		{"another name in JSON", []string{`"status"`, `"class"`}, `from "status" to "class"`},
	} {
		changes := breakingChanges(smallAPI(t), smallAPI(t, c.replace...))
		expected := func(change string) bool { return strings.Contains(change, c.want) }
		if slices.ContainsFunc(changes, expected) != (c.want != "") {
			t.Errorf("%s: got %q, expected %q", c.change, changes, c.want)
		}
	}
}

// smallAPI returns the public packages of the sources above, after replacing pairs of old and new text.
func smallAPI(t *testing.T, replace ...string) []*types.Package {
	t.Helper()
	edit := strings.NewReplacer(replace...).Replace
	internal := typeCheck(t, module+edit("/internal/hunt"), edit(internalSource), nil)
	return []*types.Package{
		typeCheck(t, module, edit(rootSource), internal),
		typeCheck(t, module+"/clients", edit(clientsSource), internal),
	}
}

// onlyImport is an importer that always returns the same package.
type onlyImport struct{ imported *types.Package }

func (o onlyImport) Import(string) (*types.Package, error) { return o.imported, nil }

func typeCheck(t *testing.T, path, source string, imported *types.Package) *types.Package {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "source.go", source, 0)
	if err != nil {
		t.Fatal(err)
	}
	config := types.Config{Importer: onlyImport{imported}}
	p, err := config.Check(path, files, []*ast.File{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return p
}
