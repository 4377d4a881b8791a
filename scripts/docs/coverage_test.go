package docs

import (
	"maps"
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

func TestOnlyPackagesForUsersCanBeImported(t *testing.T) {
	want := []string{"kv/counter", "kv/logs", "kv/set", "kv/txn", "maelstrom/minimal"}
	row := regexp.MustCompile("(?m)^\\| `maelraft/([\\w/]+)` \\|")
	for _, m := range row.FindAllStringSubmatch(readFile(t, root, "docs/library/library.md"), -1) {
		want = append(want, m[1])
	}
	notImportable := regexp.MustCompile(`^(scripts/|main\.go)|(^|/)(internal|testdata)/|_test\.go$`)
	got := map[string]bool{}
	for _, file := range sourceFiles(t, root, ".go") {
		if !notImportable.MatchString(file) {
			got[path.Dir(file)] = true
		}
	}
	slices.Sort(want)
	if found := slices.Sorted(maps.Keys(got)); !slices.Equal(found, want) {
		t.Errorf("these can be imported:\n%s\nbut these are for users:\n%s", found, want)
	}
}
