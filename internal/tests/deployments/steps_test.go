package deployments_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// This file guards that faultline gives no steps for a deployment's data unless an integration test follows them.

// followedSteps has each such text, in a line that begins with the name of its test.
const followedSteps = "testdata/steps.txt"

// step matches an order that can move, join or erase data.
var step = regexp.MustCompile(`(^|[.:,] |\b(?i:and|then|first|only) )(?i:back up|copy|delete|empty|erase|join|merge|move|promote|recreate|` +
	`replace|reset|restart|restore|run “\S+|send|start|stop|take|wipe) `)

// literalsOf returns the text of some string literals that are added up, with … for the other operands.
func literalsOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BinaryExpr:
		return literalsOf(e.X) + literalsOf(e.Y)
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil {
			return text
		}
	}
	return "…"
}

// endsWithNoSteps reports whether the last operand of a remedy says that faultline has no tested steps.
func endsWithNoSteps(remedy ast.Expr) bool {
	switch e := remedy.(type) {
	case *ast.BinaryExpr:
		return endsWithNoSteps(e.Y)
	case *ast.CallExpr:
		return nameOf(e.Fun) == "NoSteps" || nameOf(e.Fun) == "joinErases"
	}
	return false
}

func nameOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}

// stepsIn returns the texts of a Go file that need a test: each remedy that does not end with NoSteps, and, if the file
// holds advice, each text with a step.
func stepsIn(t *testing.T, source []byte, holdsAdvice bool) (texts []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "", source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	constants := map[string]ast.Expr{}
	var remedies []ast.Expr
	for n := range ast.Preorder(file) {
		switch n := n.(type) {
		case *ast.ValueSpec:
			for i, value := range n.Values {
				constants[n.Names[i].Name] = value
			}
		case *ast.KeyValueExpr:
			if nameOf(n.Key) == "Remedy" {
				remedies = append(remedies, n.Value)
			}
		case *ast.AssignStmt:
			for i, value := range n.Rhs {
				if nameOf(n.Lhs[i]) == "Remedy" {
					remedies = append(remedies, value)
				}
			}
		}
	}
	for _, remedy := range remedies {
		if value, isConstant := constants[nameOf(remedy)]; isConstant {
			remedy = value
		}
		if !endsWithNoSteps(remedy) {
			texts = append(texts, literalsOf(remedy))
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		if e, isExpr := n.(ast.Expr); isExpr && holdsAdvice && step.MatchString(literalsOf(e)) {
			texts = append(texts, literalsOf(e))
			return false
		}
		return true
	})
	return texts
}

// sources returns the Go files that match some patterns below the repository's root, by their paths.
func sources(t *testing.T, patterns ...string) map[string][]byte {
	t.Helper()
	all := map[string][]byte{}
	for _, pattern := range patterns {
		paths, _ := filepath.Glob(filepath.Join("../../..", pattern))
		if paths == nil {
			t.Fatalf("no file matches %s", pattern)
		}
		for _, path := range paths {
			source, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			all[path] = source
		}
	}
	return all
}

func TestEachStepOfAnAdviceHasATestThatFollowsIt(t *testing.T) {
	listed, err := os.ReadFile(followedSteps)
	if err != nil {
		t.Fatal(err)
	}
	var tests []byte
	for _, source := range sources(t, "internal/tests/deployments/*_test.go", "cmd/faultline/deployment_test.go") {
		tests = append(tests, source...)
	}
	isGiven := map[string]bool{}
	for line := range strings.Lines(string(listed)) {
		test, text, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		if !strings.HasPrefix(test, "TestIntegration") || !strings.Contains(string(tests), "\nfunc "+test+"(") {
			t.Errorf("%s names %s, which is no integration test", followedSteps, test)
		}
		isGiven[text] = false
	}
	ofAdvice := regexp.MustCompile(`(flaws|steps|advice\w*|edits|disk|services)\.go$`)
	for path, source := range sources(t, "clients/*/deploy*.go", "clients/conffile/*.go", "clients/internal/deployed/*.go", "internal/suites/deployment/*.go") {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		for _, text := range stepsIn(t, source, ofAdvice.MatchString(path)) {
			if _, isFollowed := isGiven[text]; !isFollowed {
				t.Errorf("%s gives steps that no test follows. Give none and end with conffile.NoSteps, or write a test and add this line to %s:\n"+
					"TEST\t%s", path, followedSteps, text)
			}
			isGiven[text] = true
		}
	}
	for text, isFound := range isGiven {
		if !isFound {
			t.Errorf("%s has a text that no advice gives: %s", followedSteps, text)
		}
	}
}

func TestTheGuardFindsNewSteps(t *testing.T) {
	for code, needsTest := range map[string]bool{
		`_ = Flaw{Remedy: "Give each server one line for each server."}`:    true,
		`const lines = "List them all."; f.Remedy = lines`:                  true,
		`f.Remedy = "Stop a node, and copy its files." + NoSteps(page)`:     true,
		`warn("The folder is full, so it helps to wait. Delete " + name)`:   true,
		`f.Remedy = "They need a third machine." + conffile.NoSteps(page)`:  false,
		`warn("A server that restarts in a new pod starts without a log.")`: false,
	} {
		if got := stepsIn(t, []byte("package p; func _() {"+code+"}"), true); (got != nil) != needsTest {
			t.Errorf("%s: got %q", code, got)
		}
	}
}
