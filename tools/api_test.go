// Package tools_test compares the Go API with that of the last release, and checks other platforms. It is in
// this module so that programs which import faultline do not depend on apidiff.
package tools_test

import (
	"archive/zip"
	"bytes"
	"flag"
	"fmt"
	"go/token"
	"go/types"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"
)

const (
	module = "github.com/faultline-dev/faultline"
	// released has the export data of each released package.
	// A stored file needs no git history and no second build.
	released = "testdata/api.zip"
)

var record = flag.String("record", "", "store the API of the source tree in this folder as the released one")

func TestAPIIsCompatible(t *testing.T) {
	if *record != "" {
		write(t, load(t, *record))
	}
	for _, change := range breakingChanges(read(t), load(t, "..")) {
		t.Error(change)
	}
}

// breakingChanges describes the changes that can break a program. It modifies the types of both APIs.
func breakingChanges(before, now []*types.Package) (changes []string) {
	adopt(before, now)
	released := &apidiff.Module{Path: module, Packages: before}
	current := &apidiff.Module{Path: module, Packages: now}
	for _, c := range apidiff.ModuleChanges(released, current).Changes {
		if !c.Compatible {
			changes = append(changes, c.Message)
		}
	}
	names := jsonNames(now)
	for field, was := range jsonNames(before) {
		if names[field] != was {
			change := fmt.Sprintf("%s: its name in JSON changed from %q to %q", field, was, names[field])
			changes = append(changes, change)
		}
	}
	return changes
}

// jsonNames returns the JSON name of each struct field that has one. apidiff ignores tags.
func jsonNames(public []*types.Package) map[string]string {
	names := map[string]string{}
	for _, p := range public {
		for _, name := range p.Scope().Names() {
			s, ok := p.Scope().Lookup(name).Type().Underlying().(*types.Struct)
			if !ok || !token.IsExported(name) {
				continue
			}
			for i := range s.NumFields() {
				if tag, _, _ := strings.Cut(reflect.StructTag(s.Tag(i)).Get("json"), ","); tag != "" && tag != "-" {
					names[p.Path()+"."+name+"."+s.Field(i).Name()] = tag
				}
			}
		}
	}
	return names
}

func isInternal(p *types.Package) bool {
	return slices.Contains(strings.Split(p.Path(), "/"), "internal")
}

// load returns the packages that users can import.
func load(t *testing.T, dir string) (public []*types.Package) {
	t.Helper()
	all, err := packages.Load(&packages.Config{Dir: dir, Env: append(os.Environ(), "GOOS=linux"), Mode: packages.NeedName | packages.NeedTypes}, "./...")
	if err != nil || packages.PrintErrors(all) > 0 {
		t.Fatalf("cannot load the packages in %s: %v", dir, err)
	}
	for _, p := range all {
		if p.Name != "main" && !isInternal(p.Types) {
			public = append(public, p.Types)
		}
	}
	return public
}

func read(t *testing.T) (public []*types.Package) {
	t.Helper()
	z, err := zip.OpenReader(released)
	if err != nil || len(z.File) == 0 {
		t.Fatalf("%s has no packages: %v", released, err)
	}
	defer z.Close()
	imports := map[string]*types.Package{}
	for _, f := range z.File {
		r, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		p, err := gcexportdata.Read(r, token.NewFileSet(), imports, strings.TrimSuffix(f.Name, ".x"))
		if err != nil {
			t.Fatalf("%s: %v; `make record-api` writes the file in the current format", f.Name, err)
		}
		public = append(public, p)
	}
	return public
}

func write(t *testing.T, public []*types.Package) {
	t.Helper()
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for _, p := range public {
		w, err := z.Create(p.Path() + ".x")
		if err == nil {
			err = gcexportdata.Write(w, token.NewFileSet(), p) // an empty FileSet omits the paths of files
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(released, b.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
}
