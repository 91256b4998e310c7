package options_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/faultline-dev/faultline/options"
)

// Values returns zero for a name that it lacks, so this test finds misspelt names in the source.
func TestCodeReadsOnlyDeclaredOptions(t *testing.T) {
	t.Parallel()
	mistakes, reads := undeclared(t, os.DirFS(".."))
	for _, m := range mistakes {
		t.Error(m)
	}
	if reads < 100 {
		t.Errorf("found only %d places that read an option", reads)
	}
}

func TestMisspeltOptionIsFound(t *testing.T) {
	t.Parallel()
	mistakes, _ := undeclared(t, fstest.MapFS{
		"clients/a/a.go": {Data: []byte(`package a; var _ = options.Option{Name: "reads", Kind: options.String}; var _, _ = o.String("reads"), o.String("read")`)},
		"clients/b/b.go": {Data: []byte(`package b; var _ = options.Option{Name: "read", Kind: options.Int}`)},
		"clients/c/c.go": {Data: []byte(`package c; var _, _ = o.Int("read"), o.Bool("read")`)},
	})
	if len(mistakes) != 2 || !strings.Contains(mistakes[0], `"read"; did you mean reads?`) || !strings.Contains(mistakes[1], "as Bool") {
		t.Errorf("%q", mistakes)
	}
}

// use is a declaration of an option, or a place that reads one.
type use struct{ name, kind, dir, at string }

// undeclared describes the places that read an option which is not declared, or as another kind. A
// system that declares options reads only its own and those that all clients share. Other code may read
// those of any package.
func undeclared(t *testing.T, source fs.FS) (mistakes []string, count int) {
	t.Helper()
	declared, reads := uses(t, source)
	for _, r := range reads {
		visible := slices.DeleteFunc(slices.Clone(declared), func(d use) bool {
			return d.dir != r.dir && d.dir != "clients" && !strings.HasPrefix(d.dir, "clients/internal/")
		})
		if !strings.HasPrefix(r.dir, "clients/") || !slices.ContainsFunc(visible, func(d use) bool { return d.dir == r.dir }) {
			visible = declared
		}
		kinds := map[string][]string{}
		for _, d := range visible {
			kinds[d.name] = append(kinds[d.name], d.kind)
		}
		switch has := kinds[r.name]; {
		case has == nil:
			mistakes = append(mistakes, r.at+": "+options.Unknown("option", r.name, slices.Sorted(maps.Keys(kinds))).Error())
		case r.kind != "String" && !slices.Contains(has, r.kind):
			mistakes = append(mistakes, r.at+": the option "+r.name+" is read as "+r.kind+", but declared as "+has[0])
		}
	}
	return mistakes, len(reads)
}

func uses(t *testing.T, source fs.FS) (declared, reads []use) {
	t.Helper()
	files := token.NewFileSet()
	err := fs.WalkDir(source, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && name != "." && (d.Name()[0] == '.' || slices.Contains([]string{"bin", "runs", "testdata"}, d.Name())) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(source, name)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(files, name, text, parser.SkipObjectResolution)
		makers := optionMakers(file)
		for n := range ast.Preorder(file) {
			if u, ok := declaration(n, makers); ok {
				u.dir = path.Dir(name)
				declared = append(declared, u)
			} else if u, ok := reading(n); ok {
				u.dir, u.at = path.Dir(name), files.Position(n.Pos()).String()
				reads = append(reads, u)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return declared, reads
}

// optionMakers returns the names of a file's functions that return an option.
func optionMakers(file *ast.File) map[string]bool {
	makers := map[string]bool{}
	add := func(name ast.Expr, f *ast.FuncType) {
		if f.Results.NumFields() == 1 && types.ExprString(f.Results.List[0].Type) == "options.Option" {
			makers[types.ExprString(name)] = true
		}
	}
	for n := range ast.Preorder(file) {
		switch n := n.(type) {
		case *ast.FuncDecl:
			add(n.Name, n.Type)
		case *ast.AssignStmt:
			if f, ok := n.Rhs[0].(*ast.FuncLit); ok {
				add(n.Lhs[0], f.Type)
			}
		}
	}
	return makers
}

// declaration recognizes {Name: "x", Kind: options.Int}, and maker("x", …) for an option with text.
func declaration(n ast.Node, makers map[string]bool) (u use, ok bool) {
	if call, ok := n.(*ast.CallExpr); ok && len(call.Args) > 0 && text(call.Args[0]) != "" && makers[types.ExprString(call.Fun)] {
		return use{name: text(call.Args[0]), kind: "String"}, true
	}
	literal, ok := n.(*ast.CompositeLit)
	if !ok {
		return u, false
	}
	for _, e := range literal.Elts {
		field, ok := e.(*ast.KeyValueExpr)
		if !ok {
			continue
		}
		key, _ := field.Key.(*ast.Ident)
		if kind, ok := field.Value.(*ast.SelectorExpr); ok && key.String() == "Kind" {
			u.kind = kind.Sel.Name
		} else if key.String() == "Name" {
			u.name = text(field.Value)
		}
	}
	return u, u.name != "" && u.kind != ""
}

// reading recognizes values.Int("x").
func reading(n ast.Node) (use, bool) {
	call, ok := n.(*ast.CallExpr)
	if !ok || len(call.Args) != 1 || text(call.Args[0]) == "" {
		return use{}, false
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || !slices.Contains([]string{"String", "Int", "Float", "Bool", "Duration"}, method.Sel.Name) {
		return use{}, false
	}
	return use{name: text(call.Args[0]), kind: method.Sel.Name}, true
}

func text(e ast.Expr) string {
	if l, ok := e.(*ast.BasicLit); ok && l.Kind == token.STRING {
		s, _ := strconv.Unquote(l.Value)
		return s
	}
	return ""
}
