package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// condition is a condition in the source, and the mutant that drops it.
type condition struct {
	number   int
	name     string // package, function and text, so that it stays when the code moves
	pkg      string
	file     string
	line     int
	from, to int  // offsets in the file
	forced   bool // its value in the mutant
}

// findConditions returns the conditions of packages, for all operating systems.
func findConditions(packages []string) (all []condition, err error) {
	count := map[string]int{}
	for _, pkg := range packages {
		files, _ := filepath.Glob(pkg + "/*.go")
		if names := mutatedFiles[pkg]; names != nil {
			files = nil
			for _, name := range names {
				files = append(files, pkg+"/"+name)
			}
		}
		if len(files) == 0 {
			return nil, fmt.Errorf("%s has no Go files; run this in the repository's root", pkg)
		}
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			found, err := conditionsOfFile(pkg, file)
			if err != nil {
				return nil, err
			}
			for _, c := range found {
				if count[c.name]++; count[c.name] > 1 {
					c.name += fmt.Sprint(" #", count[c.name])
				}
				c.number = len(all) + 1
				all = append(all, c)
			}
		}
	}
	return all, nil
}

func conditionsOfFile(pkg, path string) (found []condition, err error) {
	source, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	for _, decl := range file.Decls {
		visitConditions(decl, func(e ast.Expr, forced bool) {
			from, to := files.Position(e.Pos()), files.Position(e.End())
			text := strings.Join(strings.Fields(string(source[from.Offset:to.Offset])), " ")
			if isJunction(e) || text == "err != nil" {
				return
			}
			found = append(found, condition{
				name: fmt.Sprintf("%s %s: %s", pkg, declName(decl), text), pkg: pkg, file: path,
				line: from.Line, from: from.Offset, to: to.Offset, forced: forced,
			})
		})
	}
	slices.SortStableFunc(found, func(a, b condition) int { return cmp.Compare(a.from, b.from) })
	return found, nil
}

// visitConditions calls drop with each condition, and the value with which it no longer counts.
func visitConditions(decl ast.Decl, drop func(e ast.Expr, forced bool)) {
	for node := range ast.Preorder(decl) {
		switch n := node.(type) {
		case *ast.BinaryExpr:
			if isJunction(n) {
				drop(n.X, n.Op == token.LAND)
				drop(n.Y, n.Op == token.LAND)
			}
		case *ast.IfStmt:
			drop(n.Cond, !leaves(n.Body))
		case *ast.SwitchStmt:
			if n.Tag != nil {
				continue
			}
			for _, clause := range n.Body.List {
				for _, e := range clause.(*ast.CaseClause).List {
					drop(e, false)
				}
			}
		}
	}
}

func isJunction(e ast.Expr) bool {
	b, ok := ast.Unparen(e).(*ast.BinaryExpr)
	return ok && (b.Op == token.LAND || b.Op == token.LOR)
}

// leaves reports whether a block skips the code after it, as that of a guard clause does.
func leaves(block *ast.BlockStmt) bool {
	if len(block.List) == 0 {
		return false
	}
	switch last := block.List[len(block.List)-1].(type) {
	case *ast.ReturnStmt, *ast.BranchStmt:
		return true
	case *ast.ExprStmt:
		return firstName(last) == "panic"
	}
	return false
}

// declName returns a name such as New or Node.Step.
func declName(decl ast.Decl) string {
	f, ok := decl.(*ast.FuncDecl)
	switch {
	case !ok:
		return firstName(decl)
	case f.Recv == nil:
		return f.Name.Name
	}
	return firstName(f.Recv.List[0].Type) + "." + f.Name.Name
}

func firstName(in ast.Node) string {
	for node := range ast.Preorder(in) {
		if name, ok := node.(*ast.Ident); ok {
			return name.Name
		}
	}
	return ""
}

// instrument returns the text of a file in which each condition passes through mutant.Force. The
// lines keep their numbers.
func instrument(path string, conditions []condition) ([]byte, error) {
	source, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	file, err := parser.ParseFile(token.NewFileSet(), path, source, parser.PackageClauseOnly)
	if err != nil {
		return nil, err
	}
	before := map[int]string{
		int(file.Name.End() - file.FileStart): `; import "maelraft/internal/testkit/mutant"`,
	}
	for _, c := range conditions {
		before[c.from] += fmt.Sprintf("mutant.Force(%d, %t, ", c.number, c.forced)
		before[c.to] += ")"
	}
	var text []byte
	for offset, b := range append(source, '\n') {
		text = append(append(text, before[offset]...), b)
	}
	return text, nil
}
