package docs

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"maelraft/scripts/compat"
)

var ofRelease = flag.Bool("release", false, "run the examples of the latest release's manual")

// manual is the manual whose examples run against the work tree: its own, or that of a release.
type manual struct {
	dir     string         // has README.md and docs/
	release compat.Release // zero for the work tree's own
	breaks  compat.Breaks
}

// chosenManual returns the manual that the flag -release selects.
func chosenManual(t *testing.T) manual {
	if !*ofRelease {
		return manual{dir: root}
	}
	release, err := compat.Latest()
	if err != nil {
		t.Fatal(err)
	}
	breaks, err := release.Breaks(root)
	if err != nil {
		t.Fatal(err)
	}
	return manual{release.Source(t, root), release, breaks}
}

// pages returns the paths of the Markdown files. Of a release, only the users' pages are promised.
func (m manual) pages(t *testing.T) []string {
	all := sourceFiles(t, m.dir, ".md")
	if m.dir == root {
		return all
	}
	return slices.DeleteFunc(all, func(file string) bool {
		isForUsers := file == "README.md" || strings.HasPrefix(file, "docs/")
		return !isForUsers || strings.HasPrefix(file, "docs/develop/")
	})
}

// read parses a page, and marks the blocks that docs/upgrading.md has given up.
func (m manual) read(t *testing.T, file string) page {
	p := parsePage(readFile(t, m.dir, file))
	for i := range p.blocks {
		b := &p.blocks[i]
		b.place = file + "#" + b.section
		b.mayFail = m.breaks.Include(b.place)
	}
	return p
}

// skipIfUnchanged skips a release's page if today's manual has the same examples on it.
func (m manual) skipIfUnchanged(t *testing.T, file string) {
	text, _ := os.ReadFile(filepath.Join(root, file)) // a page that is gone has no examples
	released := parsePage(readFile(t, m.dir, file))
	if m.dir != root && slices.Equal(released.blocks, parsePage(string(text)).blocks) {
		t.Skip("make docs-check runs the same examples")
	}
}

// advice returns a line that says what to do about a failed example, or "".
func (m manual) advice(place string) string {
	if m.dir == root {
		return ""
	}
	return "\nThis example of " + m.release.String() + " is broken: " + m.release.HowToList(place)
}
