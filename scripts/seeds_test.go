package scripts

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The names below have the form PATH.NAME. Keys and certificates may use crypto/rand.Reader.
var (
	drawsItself = regexp.MustCompile(`^((math/rand|crypto/rand|hash/maphash|testing/quick)\.\w+|` +
		`pgregory\.net/rapid\.(Make)?Check)$`)
	takesSeed   = regexp.MustCompile(`^math/rand\.(New\w*|Rand|Source|PCG|ChaCha8|Zipf)$`)
	variesByRun = regexp.MustCompile(`^(time\.Now|os\.Getpid|crypto/rand\.Reader)$`)
)

func TestTestsAreSeeded(t *testing.T) {
	forEachGoFile(t, func(name string) {
		if !strings.HasSuffix(name, "_test.go") {
			return
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range unseeded(file) {
			t.Errorf("%s: this differs in each run; use internal/testkit/testseed or a constant seed",
				files.Position(n.Pos()))
		}
	})
}

func TestUnseeded(t *testing.T) {
	for _, c := range []struct {
		imports, code string
		want          int
	}{
		{`"math/rand/v2"`, `rand.IntN(2)`, 1},
		{`r "math/rand"`, `f(r.Int)`, 1},
		{`"crypto/rand"`, `rand.Text()`, 1},
		{`"hash/maphash"`, `maphash.MakeSeed()`, 1},
		{`"testing/quick"`, `quick.Check(f, nil)`, 1},
		{`"pgregory.net/rapid"`, `rapid.Check(t, f); rapid.MakeCheck(f)`, 2},
		{`"math/rand/v2"; "time"`, `rand.New(rand.NewPCG(uint64(time.Now().Unix()), 0))`, 1},
		{`"time"`, `o.Seed = uint64(time.Now().Unix())`, 1},
		{`"os"`, `f(Options{Seed: uint64(os.Getpid())})`, 1},
		{`"math/rand/v2"`, `var r *rand.Rand = rand.New(rand.NewPCG(1, 2)); g.rand.IntN(2)`, 0},
		{`"crypto/rand"`, `generateKey(rand.Reader)`, 0},
		{`"pgregory.net/rapid"`, `testseed.Check(t, func(*rapid.T) {})`, 0},
		{`"time"`, `seed, began := 1, time.Now()`, 0},
	} {
		source := "package p; import (" + c.imports + "); func _() { " + c.code + " }"
		file, err := parser.ParseFile(token.NewFileSet(), "", source, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(unseeded(file)); got != c.want {
			t.Errorf("%s: got %d findings, want %d", c.code, got, c.want)
		}
	}
}

// unseeded returns the uses of sources that seed themselves, and the seeds that vary by run.
func unseeded(file *ast.File) (found []ast.Node) {
	nameOf := importedNames(file)
	ast.PreorderStack(file, nil, func(n ast.Node, parents []ast.Node) bool {
		if f, ok := n.(*ast.FuncDecl); ok && strings.HasPrefix(f.Name.Name, "Example") {
			return false // users copy it, and their programs should draw a seed
		}
		switch name := nameOf(n); {
		case variesByRun.MatchString(name):
			if isSeed(append(parents, n), nameOf) {
				found = append(found, n)
			}
		case drawsItself.MatchString(name) && !takesSeed.MatchString(name):
			found = append(found, n)
		}
		return true
	})
	return found
}

// importedNames returns a function that gives PATH.NAME for an imported name, and otherwise "".
func importedNames(file *ast.File) func(ast.Node) string {
	paths := map[string]string{}
	for _, spec := range file.Imports {
		imported := strings.TrimSuffix(strings.Trim(spec.Path.Value, `"`), "/v2")
		if spec.Name != nil {
			paths[spec.Name.Name] = imported
		} else {
			paths[path.Base(imported)] = imported
		}
	}
	return func(n ast.Node) string {
		if s, ok := n.(*ast.SelectorExpr); ok {
			if pkg, ok := s.X.(*ast.Ident); ok && paths[pkg.Name] != "" {
				return paths[pkg.Name] + "." + s.Sel.Name
			}
		}
		return ""
	}
}

// isSeed reports whether the last of some nested nodes is part of an argument of a generator's
// constructor, or of the value of something whose name ends in "seed".
func isSeed(nested []ast.Node, nameOf func(ast.Node) string) bool {
	for i, n := range nested {
		var target ast.Expr
		switch n := n.(type) {
		case *ast.CallExpr:
			if takesSeed.MatchString(nameOf(n.Fun)) {
				return true
			}
		case *ast.KeyValueExpr:
			target = n.Key
		case *ast.AssignStmt:
			is := func(e ast.Expr) bool { return e == nested[i+1] }
			target = n.Lhs[max(slices.IndexFunc(n.Rhs, is), 0)]
		}
		if target != nil && strings.HasSuffix(strings.ToLower(types.ExprString(target)), "seed") {
			return true
		}
	}
	return false
}
