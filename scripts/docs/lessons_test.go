package docs

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// codeReference matches the "FILE: FUNCTION" of a caption.
var codeReference = regexp.MustCompile(`"(\S+\.go): (\w+)"`)

// The bench must not import raft/, so it names the functions in strings.
func TestLessonsNameExistingFunctions(t *testing.T) {
	lessons := readFile(t, root, "internal/bench/raft/course/lessons.go")
	references := codeReference.FindAllStringSubmatch(lessons, -1)
	if len(references) == 0 {
		t.Fatal("the lessons name no function")
	}
	for _, r := range references {
		path, name := r[1], r[2]
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, path), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		declares := func(d ast.Decl) bool {
			f, isFunction := d.(*ast.FuncDecl)
			return isFunction && f.Name.Name == name
		}
		if !slices.ContainsFunc(file.Decls, declares) {
			t.Errorf("a lesson names %s, which %s does not have", name, path)
		}
	}
}
