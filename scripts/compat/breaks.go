package compat

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	table "github.com/yuin/goldmark/v2/extension/ast"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/text"
)

// Breaks lists what has stopped working since a release, and has a step in docs/upgrading.md: Go
// names, flags, and pages or sections of that release's manual.
type Breaks []string

// Breaks returns the code in the first column of the tables under the heading "From release N".
// root is the top of the repository.
func (r Release) Breaks(root string) (Breaks, error) {
	page, err := os.ReadFile(filepath.Join(root, "docs", "upgrading.md"))
	return parseBreaks(page, "From "+r.String()), err
}

// Include reports whether a name is listed, or is a part of something that is: a field of a type, or
// a section of a page. A single word is too easily written in passing, so it never stands for all
// names of a package.
func (b Breaks) Include(name string) bool {
	return slices.ContainsFunc(b, func(listed string) bool {
		rest, ok := strings.CutPrefix(name, listed)
		isPart := strings.IndexAny(rest, ".#") == 0 && strings.Contains(listed, ".")
		return ok && (rest == "" || isPart)
	})
}

// HowToList returns the advice for a break that docs/upgrading.md does not list.
func (r Release) HowToList(name string) string {
	return "undo that, or add a row with `" + name + "` and its step under \"From " + r.String() +
		"\" in docs/upgrading.md"
}

func parseBreaks(page []byte, heading string) (breaks Breaks) {
	tree := parser.New(parser.WithExtensions(extension.NewTableParser())).Parse(page)
	level := 0 // of the heading, while its section lasts
	for node := range tree.Children() {
		switch node := node.(type) {
		case *ast.Heading:
			if node.Level <= level {
				return breaks
			}
			if headingText(node, page) == heading {
				level = node.Level
			}
		case *table.Table:
			if level > 0 {
				breaks = append(breaks, breaksInTable(node, page)...)
			}
		}
	}
	return breaks
}

func headingText(h *ast.Heading, page []byte) string {
	return text.NewLines(h.Source()).Str(page)
}

func breaksInTable(t *table.Table, page []byte) (breaks Breaks) {
	body, hasRows := t.LastChild().(*table.TableBody)
	if !hasRows {
		return nil
	}
	for row := range body.Children() {
		what, step := row.FirstChild(), row.LastChild()
		if what == step || !step.HasChildren() {
			continue
		}
		for node := range what.Children() {
			if code, ok := node.(*ast.CodeSpan); ok {
				breaks = append(breaks, code.Value.Value(page))
			}
		}
	}
	return breaks
}
