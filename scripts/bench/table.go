package main

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"
	"strings"
)

// result is a row with its figures, or with the reason why it has none.
type result struct {
	row
	pair
	err error
}

// newResult treats a missing figure as a failure, because zero would meet an upper bound.
func newResult(r row, p pair, err error) result {
	if err == nil && (p.Ours <= 0 || r.peer != "" && p.Peer <= 0) {
		err = errors.New("the measurement gave no figure")
	}
	return result{r, p, err}
}

// table returns the results in Markdown.
func table(results []result) string {
	b := &strings.Builder{}
	b.WriteString("| Row | Figure | Peer | maelraft | Peer's figure | Ours / peer | Target | Met |\n")
	b.WriteString("|---|---|---|--:|--:|--:|---|---|\n")
	for _, r := range results {
		ours, peer, ratio, met := r.cells()
		fmt.Fprintf(b, "| `%s` | %s | %s | %s | %s | %s | %s %g | %s |\n", r.name, r.figure,
			cmp.Or(r.peer, "none"), ours, peer, ratio, r.target.relation, r.target.bound, met)
	}
	return b.String()
}

func (r result) cells() (ours, peer, ratio, met string) {
	switch {
	case errors.Is(r.err, errNoPeerNode):
		return "", "", "", "skipped: " + errNoPeerNode.Error()
	case r.err != nil:
		return "", "", "", "failed"
	}
	judged := r.Ours
	if r.peer != "" {
		judged /= r.Peer
		peer, ratio = number(r.Peer), fmt.Sprintf("%.2f", judged)
	}
	met = "no"
	if r.target.metBy(judged) {
		met = "yes"
	}
	return number(r.Ours), peer, ratio, met
}

func number(x float64) string {
	if x < 100 {
		return fmt.Sprintf("%.1f", x)
	}
	return fmt.Sprintf("%.0f", x)
}

// withFigures returns the page with new contents in its section "Figures".
func withFigures(page string, results []result) (string, error) {
	const heading, next = "\n## Figures\n", "\n## "
	before, rest, _ := strings.Cut(page, heading)
	_, after, found := strings.Cut(rest, next)
	if !found {
		return "", fmt.Errorf("%s needs a section \"Figures\" with another after it", pagePath)
	}
	section := fmt.Sprintf("\nMeasured on %d cores with %s.\n\n%s\n![The ratios and their targets](bench.svg)\n",
		runtime.NumCPU(), runtime.Version(), table(results))
	return before + heading + section + next + after, nil
}
