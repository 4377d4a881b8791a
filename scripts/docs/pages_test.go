package docs

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
)

// root is the top of the repository.
const root = "../.."

var full = flag.Bool("full", false, "also compile the examples, and run the slow commands")

func skipUnlessFull(t *testing.T) {
	if !*full {
		t.Skip("make docs-check runs this test")
	}
}

// generated are the entries at the top level that a fresh clone does not have.
var generated = []string{".git", ".tools", "bin", "build", "certs", "dist", "maelraft-data", "store"}

// sourceFiles lists the files under dir whose names end in suffix, relative to dir.
func sourceFiles(t *testing.T, dir, suffix string) (all []string) {
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case slices.Contains(generated, path) || entry.Name() == "node_modules":
			if entry.IsDir() {
				return fs.SkipDir
			}
		case entry.Type().IsRegular() && strings.HasSuffix(path, suffix):
			all = append(all, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func readFile(t *testing.T, elements ...string) string {
	content, err := os.ReadFile(filepath.Join(elements...))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func writeFile(t *testing.T, path, content string, mode fs.FileMode) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), mode); err != nil {
		t.Fatal(err)
	}
}

// page is what the tests need from a Markdown file.
type page struct {
	links   []string
	anchors []string
	spans   []string // the code inside its sentences
	blocks  []block
}

// block is a fenced block. Its title, if it has one, is the name of a file.
type block struct {
	tag, title, text string
	section          string // the anchor of the heading above it

	// manual.read sets these.
	place   string // its page and its section
	mayFail bool   // docs/upgrading.md says what replaces it
}

// tagged returns the texts of the blocks that have a tag.
func (p page) tagged(tag string) (texts []string) {
	for _, b := range p.blocks {
		if b.tag == tag {
			texts = append(texts, b.text)
		}
	}
	return texts
}

var (
	htmlLink    = regexp.MustCompile(`\b(?:href|src|srcset)="([^"]*)"`)
	notInAnchor = regexp.MustCompile(`[^\pL\pN _-]`)
)

func parsePage(markdown string) page {
	source := []byte(markdown)
	var p page
	tree := parser.New(parser.WithExtensions(extension.NewTableParser())).Parse(source)
	_ = ast.Walk(tree, func(node ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		switch node := node.(type) {
		case *ast.Link:
			p.links = append(p.links, node.Destination.Value(source))
		case *ast.Image:
			p.links = append(p.links, node.Destination.Value(source))
		case *ast.HTMLBlock:
			p.addHTML(node.Value.Bytes(source))
		case *ast.RawHTML:
			p.addHTML(node.Value.Bytes(source))
		case *ast.Heading:
			p.addAnchor(plainText(node, source))
		case *ast.CodeSpan:
			p.spans = append(p.spans, plainText(node, source))
		case *ast.CodeBlock:
			if node.CodeBlockKind != ast.CodeBlockKindFenced {
				break
			}
			b := block{text: node.Value.Str(source)}
			b.tag, _ = node.Language(source)
			_, b.title, _ = strings.Cut(node.Info.Str(source), " title=")
			if len(p.anchors) > 0 {
				b.section = p.anchors[len(p.anchors)-1]
			}
			p.blocks = append(p.blocks, b)
		}
		return ast.WalkContinue, nil
	})
	return p
}

func (p *page) addHTML(html []byte) {
	for _, match := range htmlLink.FindAllSubmatch(html, -1) {
		p.links = append(p.links, string(match[1]))
	}
}

// addAnchor adds the anchor that GitHub gives to a heading. Repeated headings are numbered.
func (p *page) addAnchor(heading string) {
	base := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
	anchor := base
	for n := 1; slices.Contains(p.anchors, anchor); n++ {
		anchor = fmt.Sprintf("%s-%d", base, n)
	}
	p.anchors = append(p.anchors, anchor)
}

// plainText returns the text of a node without its markup.
func plainText(node ast.Node, source []byte) (all string) {
	switch leaf := node.(type) {
	case *ast.Text:
		return leaf.Value.Value(source)
	case *ast.CodeSpan:
		return leaf.Value.Value(source)
	}
	for child := range node.Children() {
		all += plainText(child, source)
	}
	return all
}
