// Package typecheck resolves the names in a package's source. It serves the tests that keep
// boundaries between the files of one package, which the compiler does not know, and that of the
// manual's Go names.
package typecheck

import (
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// Package is a checked package, without its tests.
type Package struct {
	Types     *types.Package
	Positions *token.FileSet // names the package's own files without a directory
	// Uses maps each use of a name to the object that it denotes.
	Uses map[*ast.Ident]types.Object
}

// Load checks the package under test, which is in the working directory.
func Load(t testing.TB) Package {
	t.Helper()
	source, err := build.ImportDir(".", 0)
	if err != nil {
		t.Fatal(err)
	}
	p := Package{Positions: token.NewFileSet(), Uses: map[*ast.Ident]types.Object{}}
	var files []*ast.File
	for _, name := range source.GoFiles {
		file, err := parser.ParseFile(p.Positions, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	checker := types.Config{Importer: Importer(t, ".", p.Positions, source.Imports)}
	p.Types, err = checker.Check(source.Name, p.Positions, files, &types.Info{Uses: p.Uses})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// Importer imports the listed packages in their compiled form, which is much faster than checking
// their source. dir is in their module.
func Importer(t testing.TB, dir string, positions *token.FileSet, paths []string) types.Importer {
	t.Helper()
	list := exec.Command("go", "list", "-export", "-f", "{{.ImportPath}} {{.Export}}")
	list.Args, list.Stderr = append(list.Args, paths...), t.Output()
	list.Dir = dir
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	files := map[string]string{}
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		files[path] = file
	}
	open := func(path string) (io.ReadCloser, error) { return os.Open(files[path]) }
	return importer.ForCompiler(positions, "gc", open)
}
