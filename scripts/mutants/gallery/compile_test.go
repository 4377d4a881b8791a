package main

import (
	"errors"
	"go/ast"
	gobuild "go/build"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/typecheck"
)

// CI builds only a sample of the bugs, so a bug that does not compile would otherwise fail the run
// of some later, unrelated commit.
func TestBugsCompile(t *testing.T) {
	short.Skip(t, "checks the types in a package for each bug")
	c := &checker{t: t, positions: token.NewFileSet(), packages: map[string]*declarations{}}
	forEachBug(t, func(b bug, tree *tree) {
		changed := map[string][]string{} // files by directory
		for _, file := range tree.touched {
			dir, name := filepath.Split(file)
			changed[dir] = append(changed[dir], name)
		}
		for dir, names := range changed {
			pkg := c.load(filepath.Join(tree.root, dir))
			if err := c.check(pkg, filepath.Join(tree.dir, dir), names); err != nil {
				t.Errorf("%s does not compile:\n%v", b.name, err)
			}
		}
	})
}

// checker checks the types in changed files. A bug changes only the bodies of functions, so it needs
// no more than the declarations of the other files.
type checker struct {
	t         *testing.T
	positions *token.FileSet
	packages  map[string]*declarations // by directory
}

// declarations is an unchanged package without the bodies of its functions.
type declarations struct {
	files   map[string]*ast.File // by name
	imports types.Importer
}

func (c *checker) load(dir string) *declarations {
	if pkg := c.packages[dir]; pkg != nil {
		return pkg
	}
	source, err := gobuild.ImportDir(dir, 0)
	if err != nil {
		c.t.Fatal(err)
	}
	pkg := &declarations{map[string]*ast.File{}, typecheck.Importer(c.t, ".", c.positions, source.Imports)}
	for _, name := range source.GoFiles {
		file, err := c.parse(dir, name)
		if err != nil {
			c.t.Fatal(err)
		}
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok {
				f.Body = nil
			}
		}
		pkg.files[name] = file
	}
	c.packages[dir] = pkg
	return pkg
}

func (c *checker) parse(dir, name string) (*ast.File, error) {
	return parser.ParseFile(c.positions, filepath.Join(dir, name), nil, parser.SkipObjectResolution)
}

// check returns the errors in the changed files of a package, which it reads from dir.
func (c *checker) check(pkg *declarations, dir string, changed []string) error {
	var files []*ast.File
	for name, file := range pkg.files {
		if slices.Contains(changed, name) {
			var err error
			if file, err = c.parse(dir, name); err != nil {
				return err
			}
		}
		files = append(files, file)
	}
	var errs []error
	config := types.Config{Importer: pkg.imports, Error: func(err error) {
		// The other files have errors because their functions have no bodies.
		file := c.positions.File(err.(types.Error).Pos).Name()
		if slices.Contains(changed, filepath.Base(file)) {
			errs = append(errs, err)
		}
	}}
	_, _ = config.Check(dir, c.positions, files, nil) // Error has seen what it returns
	return errors.Join(errs...)
}
