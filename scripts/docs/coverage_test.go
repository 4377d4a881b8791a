package docs

import (
	"go/parser"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestTroubleshootingHasEveryAlertAndCapitalizedLogLine(t *testing.T) {
	alert := regexp.MustCompile(`(?m)^ +- alert: (\w+)$`)
	logLine := regexp.MustCompile(`\.(?:Error|Warn|Info)\(\s*"([A-Z]+(?: [A-Z]+)+)\b`)
	alerts := alert.FindAllStringSubmatch(readFile(t, root, "scripts/prometheus-rules.yml"), -1)
	var lines [][]string
	for _, file := range sourceFiles(t, root, ".go") {
		if !strings.HasSuffix(file, "_test.go") {
			lines = append(lines, logLine.FindAllStringSubmatch(readFile(t, root, file), -1)...)
		}
	}
	if len(alerts) == 0 || len(lines) == 0 {
		t.Fatalf("found %d alerts and %d log lines", len(alerts), len(lines))
	}
	page := readFile(t, root, "docs/cluster/troubleshooting.md")
	for _, m := range slices.Concat(alerts, lines) {
		if !strings.Contains(page, "\n| `"+m[1]+"` |") {
			t.Errorf("docs/cluster/troubleshooting.md has no row for %s", m[1])
		}
	}
}

func TestEachPackageIsListedOrSaysThatItIsNotForUsers(t *testing.T) {
	notice := regexp.MustCompile(`This package is for (maelraft's own use|readers)\.`)
	listed := map[string]bool{}
	row := regexp.MustCompile("(?m)^\\| `maelraft/([\\w/]+)` \\|")
	for _, m := range row.FindAllStringSubmatch(readFile(t, root, "docs/library/library.md"), -1) {
		listed[m[1]] = true
	}
	comments := packageComments(t)
	for dir, comment := range comments {
		first, _, _ := strings.Cut(comment, "\n\n")
		if hasNotice := notice.MatchString(withoutLayout(first)); hasNotice == listed[dir] {
			t.Errorf("%s: listed in docs/library/library.md: %v; its first paragraph has %q: %v",
				dir, listed[dir], notice, hasNotice)
		}
	}
	for dir := range listed {
		if _, exists := comments[dir]; !exists {
			t.Errorf("docs/library/library.md lists %s, which is no importable package", dir)
		}
	}
}

// packageComments returns the comment of each package that another module can import, by directory.
func packageComments(t *testing.T) map[string]string {
	comments := map[string]string{}
	notImportable := regexp.MustCompile(`(^|/)(internal|testdata)/|_test\.go$`)
	for _, file := range sourceFiles(t, root, ".go") {
		if notImportable.MatchString(file) {
			continue
		}
		const mode = parser.PackageClauseOnly | parser.ParseComments
		tree, err := parser.ParseFile(token.NewFileSet(), file, readFile(t, root, file), mode)
		if err != nil {
			t.Fatal(err)
		}
		if tree.Name.Name != "main" {
			comments[path.Dir(file)] += tree.Doc.Text()
		}
	}
	return comments
}
