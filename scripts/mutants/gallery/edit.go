package main

import (
	"bytes"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// variant is a function as a bug changes it.
type variant struct {
	file  string
	start int      // the offset in the file at which the original's body begins
	lines []string // the declaration
}

// variants returns the functions that a bug changes, by package and name.
func (b bug) variants() (map[string]*variant, error) {
	changed := map[string]*variant{}
	for _, e := range b.edits {
		key := e.pkg + " " + e.function
		var err error
		if changed[key] == nil {
			changed[key], err = e.find()
		}
		if err == nil {
			err = e.apply(changed[key])
		}
		if err != nil {
			return nil, fmt.Errorf("%s does not apply: %s: %w", b.name, key, err)
		}
	}
	return changed, nil
}

// apply makes the edit in a function.
func (e edit) apply(v *variant) error {
	if len(e.old) == 0 {
		opening := slices.IndexFunc(v.lines, func(l string) bool { return strings.HasSuffix(l, "{") })
		v.lines = slices.Insert(v.lines, opening+1, e.new...)
		return nil
	}
	isSame := func(a, b string) bool { return strings.TrimSpace(a) == strings.TrimSpace(b) }
	var places []int
	for i := range len(v.lines) - len(e.old) + 1 {
		if slices.EqualFunc(e.old, v.lines[i:i+len(e.old)], isSame) {
			places = append(places, i)
		}
	}
	if len(places) != 1 {
		return fmt.Errorf("%q occurs %d times", e.old, len(places))
	}
	v.lines = slices.Replace(v.lines, places[0], places[0]+len(e.old), e.new...)
	return nil
}

// find returns the function that the edit names, unchanged.
func (e edit) find() (*variant, error) {
	files, err := filepath.Glob(filepath.Join(e.pkg, "*.go"))
	if err != nil {
		return nil, err
	}
	bareName := e.function[strings.LastIndex(e.function, ".")+1:]
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		if strings.HasSuffix(name, "_test.go") || !bytes.Contains(text, []byte(bareName)) {
			continue // parsing every file for every bug is slow
		}
		file, err := parse(name, string(text))
		if err != nil {
			return nil, err
		}
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && nameOf(f) == e.function {
				lines := strings.Split(file.textOf(f), "\n")
				return &variant{name, file.offset(f.Body.Lbrace + 1), lines}, nil
			}
		}
	}
	return nil, errors.New("there is no such function")
}

// call returns statements that run the variant's body in place of the original's, and return.
func (v *variant) call() (string, error) {
	file, err := parse(v.file, "package p; "+strings.Join(v.lines, "\n"))
	if err != nil {
		return "", err
	}
	f := file.Decls[0].(*ast.FuncDecl)
	if f.Type.Results == nil {
		return file.textOf(f.Body) + "; return", nil
	}
	// In a plain block, := would shadow a named result.
	return "return func() " + file.textOf(f.Type.Results) + file.textOf(f.Body) + "()", nil
}

// source is a parsed file with its text.
type source struct {
	*ast.File
	text string
}

func parse(name, text string) (source, error) {
	file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
	return source{file, text}, err
}

func (s source) offset(p token.Pos) int { return int(p - s.FileStart) }

func (s source) textOf(n ast.Node) string { return s.text[s.offset(n.Pos()):s.offset(n.End())] }

// nameOf returns the name of a function, or Type.Method for a method.
func nameOf(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return f.Name.Name
	}
	receiver := f.Recv.List[0].Type
	for {
		switch t := receiver.(type) {
		case *ast.StarExpr:
			receiver = t.X
		case *ast.IndexExpr:
			receiver = t.X
		case *ast.IndexListExpr:
			receiver = t.X
		case *ast.Ident:
			return t.Name + "." + f.Name.Name
		default:
			return f.Name.Name
		}
	}
}
