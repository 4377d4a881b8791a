// Command oracles compares each checker of the bench with its oracle on many histories, and writes
// the counts that the tests log into a page of results.
package main

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"maelraft/scripts/internal/pages"
)

const head = "| Checker | Histories | Legal | Legal, but unknown | Illegal | Illegal, but not " +
	"invalid | Share of the illegal, % |\n|---|--:|--:|--:|--:|--:|--:|\n"

var packages = []string{
	"./maelstrom/workbench/checker/counters", "./maelstrom/workbench/checker/registers",
	"./maelstrom/workbench/checker/sets", "./maelstrom/workbench/workload/kafka",
	"./maelstrom/workbench/workload/txn",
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
	rows := row.FindAllString(string(out), -1)
	slices.Sort(rows)
	table := head + strings.Join(rows, "\n") + "\n"
	fmt.Print(table)
	if page == "" {
		return nil
	}
	return pages.Rewrite(page, "### Counts of histories",
		provenance+".\n\n"+table)
}
