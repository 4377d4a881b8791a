package raft

import (
	"cmp"
	"go/build"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/typecheck"
)

// extensionOf returns the extension to which a file belongs: snapshots_send.go to "snapshots".
func extensionOf(file string) string {
	name, _, _ := strings.Cut(strings.TrimSuffix(file, ".go"), "_")
	return name
}

// sourceFiles returns the paths of a package's files, without its tests.
func sourceFiles(t *testing.T, dir string) (paths []string) {
	p, err := build.ImportDir(dir, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range p.GoFiles {
		paths = append(paths, filepath.Join(dir, name))
	}
	return paths
}

// The compiler limits what an extension may call (connect), but hides no field within a package.
// An extension's private fields are used only in its own files and in extensions.go, and only
// pacing.go imports package pace.
func TestExtensionsKeepTheirFields(t *testing.T) {
	shared := []string{"base", "extensions", "node"}
	pkg := typecheck.Load(t)
	at := func(p token.Pos) string { return extensionOf(pkg.Positions.Position(p).Filename) }
	for use, object := range pkg.Uses {
		user, where := at(use.Pos()), pkg.Positions.Position(use.Pos())
		if _, ok := object.(*types.PkgName); ok && object.Name() == "pace" && user != "pacing" {
			t.Errorf("%v: only pacing.go may use package pace", where)
		}
		field, ok := object.(*types.Var)
		if !ok || !field.IsField() || field.Exported() || user == "extensions" {
			continue
		}
		if owner := at(field.Pos()); owner != user && !slices.Contains(shared, owner) {
			t.Errorf("%v: the field %s belongs to %s.go", where, field.Name(), owner)
		}
	}
}

func TestElectionsHaveOneGate(t *testing.T) { wantOneCaller(t, "StartElection", "campaign") }

func TestStepDownsHaveOneGate(t *testing.T) { wantOneCaller(t, "StepDown", "stepDown") }

// wantOneCaller checks that only one function of the package calls a method of the core.
func wantOneCaller(t *testing.T, method, gate string) {
	var callers []string
	for _, file := range sourceFiles(t, ".") {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for function := range strings.SplitSeq(string(source), "\nfunc ") {
			if head, body, _ := strings.Cut(function, "\n"); strings.Contains(body, "."+method) {
				callers = append(callers, head)
			}
		}
	}
	if len(callers) != 1 || !strings.Contains(callers[0], " "+gate+"(") {
		t.Errorf("only %s may call %s, but these do: %q", gate, method, callers)
	}
}

// packageComment returns the text of doc.go.
func packageComment(t *testing.T) string {
	doc, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}
	return string(doc)
}

// The package comment names every file of the package, and no file that does not exist.
func TestTourNamesEveryFile(t *testing.T) {
	named := regexp.MustCompile(`[a-z_/]+\.go\b`).FindAllString(packageComment(t), -1)
	for _, file := range sourceFiles(t, ".") {
		if file != "doc.go" && !slices.Contains(named, file) {
			t.Errorf("doc.go does not name %s", file)
		}
	}
	for _, file := range named {
		if _, err := os.Stat(file); err != nil {
			t.Errorf("doc.go: %v", err)
		}
	}
}

// The package comment names every function that advances the commit index, or acknowledges entries.
func TestTourNamesEveryCommit(t *testing.T) {
	_, section, _ := strings.Cut(packageComment(t), "# What can affect a commit")
	const affects = `\.(Commit(, [\w.]+)* = |CommitTo\(|Restore\()|Success: true`
	head := regexp.MustCompile(`^(?:\((\w+).*?\) )?(\w+)`)
	for _, file := range append(sourceFiles(t, "."), sourceFiles(t, "core")...) {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, function := range strings.Split(string(source), "\nfunc ")[1:] {
			names := head.FindStringSubmatch(function)
			receiver, word := cmp.Or(names[1], "r"), regexp.MustCompile(`\b`+names[2]+`\b`)
			commits := regexp.MustCompile(`\b(r|c|` + receiver + `)` + affects)
			if commits.MatchString(function) && !word.MatchString(section) {
				t.Errorf("doc.go does not name %s of %s", word, file)
			}
		}
	}
}
