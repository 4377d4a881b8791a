package scripts

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// `make test` runs the packages in the Makefile's ALONE list without the race detector. That is
// safe only as long as they start no goroutines.
func TestAlone(t *testing.T) {
	text, err := os.ReadFile("../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	_, list, _ := strings.Cut(string(text), "\nALONE := ")
	list, _, _ = strings.Cut(list, "\n\n")
	plain, prefixed, _ := strings.Cut(list, "$(addprefix ./maelstrom/workbench/,")
	var folders []string
	for _, name := range strings.Fields(strings.ReplaceAll(plain, "\\", " ")) {
		if name != "./scripts/..." { // commands
			folders = append(folders, name)
		}
	}
	for _, name := range strings.Fields(strings.Trim(prefixed, ")")) {
		folders = append(folders, "maelstrom/workbench/"+name)
	}
	for _, folder := range folders {
		files, err := filepath.Glob(filepath.Join("..", strings.ReplaceAll(folder, "...", "*"), "*.go"))
		if err != nil || len(files) == 0 {
			t.Errorf("%s: no Go files, %v", folder, err)
		}
		for _, path := range files {
			if !strings.HasSuffix(path, "_test.go") {
				findGoroutines(t, path)
			}
		}
	}
}

func findGoroutines(t *testing.T, path string) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(file, func(n ast.Node) bool {
		_, starts := n.(*ast.GoStmt)
		if s, ok := n.(*ast.SelectorExpr); ok && (s.Sel.Name == "Go" || s.Sel.Name == "AfterFunc") {
			starts = true
		}
		if starts {
			t.Errorf("%s: a goroutine: the Makefile must test this package with the race detector", files.Position(n.Pos()))
		}
		return true
	})
}
