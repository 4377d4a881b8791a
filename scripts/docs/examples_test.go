package docs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var packageClause = regexp.MustCompile(`(?m)^package \w+`)

func TestExamplesCompile(t *testing.T) {
	skipUnlessFull(t)
	var compiled []string           // sources from which an excerpt may come
	excerpts := map[string]string{} // by name
	m := chosenManual(t)
	for _, file := range sourceFiles(t, m.dir, ".go") {
		compiled = append(compiled, withoutLayout(readFile(t, m.dir, file)))
	}
	for _, file := range m.pages(t) {
		for i, b := range m.read(t, file).blocks {
			name := fmt.Sprintf("%s#%d", file, i+1)
			switch {
			case b.tag != "go":
			case !packageClause.MatchString(b.text):
				excerpts[name] = b.text
			default:
				compiled = append(compiled, withoutLayout(b.text))
				if b.title == "" && !b.mayFail { // with a title, the page's own commands build it
					t.Run(name, func(t *testing.T) {
						m.skipIfUnchanged(t, file)
						m.build(t, b)
					})
				}
			}
		}
	}
	for name, excerpt := range excerpts {
		wanted := withoutLayout(excerpt)
		if !slices.ContainsFunc(compiled, func(s string) bool { return strings.Contains(s, wanted) }) {
			t.Errorf("%s is neither a whole Go file nor an excerpt of one:\n%s", name, excerpt)
		}
	}
}

func withoutLayout(source string) string { return strings.Join(strings.Fields(source), " ") }

// build compiles a program in a new module that uses this one through replace, as a user's does. It
// returns the path of the output.
func (m manual) build(t *testing.T, program block) string {
	dir := t.TempDir()
	repository, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, "main.go"), program.text, 0o644)
	// With the repository's checksums, the result does not depend on the checksum database.
	sums, err := os.ReadFile(filepath.Join(repository, "go.sum"))
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, "go.sum"), string(sums), 0o644)
	for _, args := range [][]string{
		{"mod", "init", "example"},
		{"mod", "edit", "-replace", "maelraft=" + repository},
		{"mod", "tidy"},
		{"build", "-o", "example", "."},
	} {
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s%s", cmd, err, out, m.advice(program.place))
		}
	}
	return filepath.Join(dir, "example")
}
