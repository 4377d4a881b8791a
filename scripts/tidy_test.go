package scripts

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// maxComplexity limits the cyclomatic complexity of a function. Tests, which list cases, get five
// more. Nothing limits the number of lines.
const maxComplexity = 15

// wellKnown lists methods that need no doc comment, because an interface documents them.
var wellKnown = []string{"Error", "Unwrap", "MarshalJSON", "UnmarshalJSON", "Entry", "Invoke"}

func TestTidy(t *testing.T) { forEachGoFile(t, func(path string) { tidyFile(t, path) }) }

// forEachGoFile visits the Go files of all modules of the repository.
func forEachGoFile(t *testing.T, visit func(path string)) {
	err := filepath.WalkDir("..", func(path string, entry os.DirEntry, err error) error {
		if entry.IsDir() && slices.Contains([]string{".git", "build", "node_modules", "store", "testdata"}, entry.Name()) {
			return filepath.SkipDir
		}
		if err == nil && strings.HasSuffix(path, ".go") {
			visit(path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func tidyFile(t *testing.T, path string) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, nil, parser.ParseComments)
	if err != nil {
		t.Error(err)
		return
	}
	isTest := strings.HasSuffix(path, "_test.go")
	for _, d := range file.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			limit := maxComplexity
			if isTest {
				limit += 5
			}
			if n := complexity(d); n > limit {
				t.Errorf("%s: %s has a cyclomatic complexity of %d", path, d.Name.Name, n)
			}
			wellKnown := d.Recv != nil && slices.Contains(wellKnown, d.Name.Name)
			if d.Name.IsExported() && exportedReceiver(d) && d.Doc == nil && !isTest && !wellKnown {
				t.Errorf("%s: %s is exported without a comment", path, d.Name.Name)
			}
		case *ast.GenDecl:
			tidyDecl(t, path, d, isTest)
		}
	}
}

// tidyDecl requires a comment on each exported type, constant and variable, or on its group.
func tidyDecl(t *testing.T, path string, d *ast.GenDecl, isTest bool) {
	for _, s := range d.Specs {
		switch s := s.(type) {
		case *ast.TypeSpec:
			if s.Name.IsExported() && d.Doc == nil && s.Doc == nil && !isTest {
				t.Errorf("%s: type %s is exported without a comment", path, s.Name.Name)
			}
		case *ast.ValueSpec:
			for _, name := range s.Names {
				if name.IsExported() && d.Doc == nil && s.Doc == nil && s.Comment == nil && !isTest {
					t.Errorf("%s: %s is exported without a comment", path, name.Name)
				}
			}
		}
	}
}

// exportedReceiver reports whether d is a plain function or a method of an exported type.
func exportedReceiver(d *ast.FuncDecl) bool {
	if d.Recv == nil {
		return true
	}
	exported := false
	ast.Inspect(d.Recv.List[0].Type, func(n ast.Node) bool {
		if id, ok := n.(*ast.Ident); ok {
			exported = id.IsExported()
			return false
		}
		return !exported
	})
	return exported
}

// complexity returns a function's cyclomatic complexity: one plus the number of decisions.
func complexity(d *ast.FuncDecl) int {
	n := 1
	ast.Inspect(d, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.IfStmt, *ast.ForStmt, *ast.RangeStmt:
			n++
		case *ast.CaseClause:
			if node.List != nil {
				n++
			}
		case *ast.CommClause:
			if node.Comm != nil {
				n++
			}
		case *ast.BinaryExpr:
			if node.Op == token.LAND || node.Op == token.LOR {
				n++
			}
		}
		return true
	})
	return n
}

// Git for Windows converts line ends by default, and a starter with CRLF cannot run.
func TestCheckoutKeepsTheLineEnds(t *testing.T) {
	const starter = "../internal/bench/raft/starter/sources/python/node.py"
	git := exec.Command("git", "-c", "core.autocrlf=true", "cat-file", "--filters", "HEAD:"+starter)
	text, err := git.Output()
	if err != nil {
		t.Skip("this test needs a clone:", err)
	}
	if strings.Contains(string(text), "\r") {
		t.Error("a checkout with core.autocrlf=true has CRLF; see .gitattributes")
	}
}
