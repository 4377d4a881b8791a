package docs

import (
	"cmp"
	"fmt"
	"go/parser"
	"go/token"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"maelraft/scripts/compat"
)

func TestLinks(t *testing.T) {
	for _, problem := range brokenLinks(t, root) {
		t.Error(problem)
	}
}

func TestPagesNamedInCommentsAndMessages(t *testing.T) {
	for _, problem := range missingPages(t, root) {
		t.Error(problem)
	}
}

func TestBrokenReferencesAreFound(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{
		"README.md": "# Top\n[a](docs/a.md#the-serve-command-1) [b](#top) [c](https://example.org/x)\n" +
			"`[code](ignored.md)` [d](docs/a.md#gone) ![e](gone.png) <img src=\"gone.svg\">\n",
		"docs/a.md": "# The `serve` command!\n## The serve command\n[a](../README.md) [b](README.md)\n",
		"x/x.go":    "// See docs/a.md, https://example.org/b.md and docs/gone.md.\npackage x\n",
		"x/y.go":    "package x\nvar s struct{ F int `help:\"See docs/a.md or docs/lost.md.\"` }\n",
		"x/z.yml":   "description: see docs/a.md#nowhere.\n",
	} {
		writeFile(t, filepath.Join(dir, name), content, 0o644)
	}
	got := append(brokenLinks(t, dir), missingPages(t, dir)...)
	want := []string{
		"README.md: docs/a.md#gone: no such heading",
		"README.md: gone.png: no such file",
		"README.md: gone.svg: no such file",
		"docs/a.md: README.md: no such file",
		"x/x.go: docs/gone.md: no such file",
		"x/y.go: docs/lost.md: no such file",
		"x/z.yml: docs/a.md#nowhere: no such heading",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// brokenLinks checks the relative links of all Markdown files under dir.
func brokenLinks(t *testing.T, dir string) (problems []string) {
	for _, file := range sourceFiles(t, dir, ".md") {
		for _, link := range parsePage(readFile(t, dir, file)).links {
			if problem := checkLink(t, dir, file, link); problem != "" {
				problems = append(problems, fmt.Sprintf("%s: %s: %s", file, link, problem))
			}
		}
	}
	return problems
}

// pageName matches the name of a Markdown file in prose, also as the end of a URL.
var pageName = regexp.MustCompile(`[\w:./-]*\w\.md\b(#[\w-]+)?`)

// manualPage matches the path of a page of the manual, from the top of the repository.
var manualPage = regexp.MustCompile(`\b(?:docs|results)/[\w/-]+\.md\b(#[\w-]+)?`)

// missingPages checks the Markdown files that other files under dir name: in Go comments, and in
// messages, help texts, alerts and scripts.
func missingPages(t *testing.T, dir string) (problems []string) {
	for _, file := range sourceFiles(t, dir, "") {
		for _, name := range pagesNamedIn(t, file, readFile(t, dir, file)) {
			// A name may be relative to dir or to the file.
			problem := checkLink(t, dir, "main.go", name)
			if problem != "" && checkLink(t, dir, file, name) != "" {
				problems = append(problems, fmt.Sprintf("%s: %s: %s", file, name, problem))
			}
		}
	}
	return problems
}

func pagesNamedIn(t *testing.T, file, source string) (names []string) {
	if !strings.Contains(source, ".md") || path.Ext(file) == ".md" {
		return nil
	}
	if !strings.HasSuffix(file, "_test.go") { // a test's strings may name pages that it makes up
		names = manualPage.FindAllString(source, -1)
	}
	if path.Ext(file) == ".go" {
		tree, err := parser.ParseFile(token.NewFileSet(), file, source, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, comment := range tree.Comments {
			names = append(names, pageName.FindAllString(comment.Text(), -1)...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// isPageOfRelease reports whether a path leads to the same repository at a released commit. On
// GitHub, the commit is the part of a page's URL just above the top of the repository.
func isPageOfRelease(t *testing.T, target string) bool {
	releases, err := compat.Releases()
	if err != nil {
		t.Fatal(err)
	}
	return slices.ContainsFunc(releases, func(r compat.Release) bool {
		return strings.HasPrefix(target, "../"+r.Commit+"/")
	})
}

// checkLink returns what is wrong with a link in the file from, or "". URLs are not followed.
func checkLink(t *testing.T, dir, from, link string) string {
	u, err := url.Parse(link)
	if err != nil {
		return err.Error()
	}
	if u.Scheme != "" {
		return ""
	}
	target := path.Join(path.Dir(from), cmp.Or(u.Path, path.Base(from)))
	if isPageOfRelease(t, target) {
		return ""
	}
	if !filepath.IsLocal(target) {
		return "outside the repository"
	}
	if _, err := os.Stat(filepath.Join(dir, target)); err != nil {
		return "no such file"
	}
	if u.Fragment == "" || path.Ext(target) != ".md" {
		return ""
	}
	if !slices.Contains(parsePage(readFile(t, dir, target)).anchors, u.Fragment) {
		return "no such heading"
	}
	return ""
}
