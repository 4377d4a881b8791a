// Command oracles compares each checker of the bench with its oracle on many histories, and writes
// the counts that the tests log into a page of results.
package main

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"maelraft/scripts/internal/pages"
)

// head starts a table whose first column has the given title.
func head(title string) string {
	return "| " + title + " | Histories | Legal | Legal, but unknown | Illegal | " +
		"Illegal, but may pass | Illegal, but not invalid | Share of the illegal, % |\n" +
		"|---|--:|--:|--:|--:|--:|--:|--:|\n"
}

var packages = []string{
	"./internal/bench/checker/counters", "./internal/bench/checker/registers",
	"./internal/bench/checker/sets", "./internal/bench/workload/kafka",
	"./internal/bench/workload/txn",
}

// row matches what oracletest.Compare logs.
var row = regexp.MustCompile(`(?m)\| .* \|$`)

func main() {
	histories := flag.String("histories", "100000", "how many histories each oracle judges")
	page := flag.String("o", "", `write the table into "Counts of histories" on this page`)
	flag.Parse()
	if err := run(*histories, *page); err != nil {
		fmt.Fprintln(os.Stderr, "oracles:", err)
		os.Exit(1)
	}
}

func run(histories, page string) error {
	provenance := pages.Provenance()
	args := slices.Concat([]string{"test"}, packages,
		[]string{"-count", "1", "-v", "-run", "^TestOracle", "-oracle-histories", histories})
	out, err := exec.Command("go", args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	table := tables(row.FindAllString(string(out), -1))
	fmt.Print(table)
	if page == "" {
		return nil
	}
	return pages.Rewrite(page, "### Counts of histories",
		provenance+".\n\n"+table)
}

// tables returns a table of all checkers, and one of the models of each checker that has several.
func tables(rows []string) string {
	slices.Sort(rows)
	text := head("Checker")
	byChecker := map[string]string{}
	for _, row := range rows {
		if checker, rest, hasModel := strings.Cut(row, ": "); hasModel {
			byChecker[strings.TrimPrefix(checker, "| ")] += "| " + rest + "\n"
		} else {
			text += row + "\n"
		}
	}
	for _, checker := range slices.Sorted(maps.Keys(byChecker)) {
		text += "\n" + head(checker+", by model") + byChecker[checker]
	}
	return text
}
