package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/check"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/series/exit"
	"maelraft/internal/bench/summary"
	"maelraft/internal/bench/terminal"
)

// CheckOptions are the flags of maelraft check.
type CheckOptions = check.Options

// CheckResult is the outcome of a check. Its verdicts are the worst of those
// of its histories: invalid is worse than unknown, unknown worse than valid.
type CheckResult struct {
	// Verdict is the one that counts: the official one with quirks, whether of the check or of a
	// stored run, else the strict one.
	Verdict checker.Verdict
	// Official is what Maelstrom would say; Strict is the strict verdict.
	Official, Strict checker.Verdict
	// Histories has the result for each of CheckOptions.Files, in order.
	Histories []check.Result
}

// Check reads and checks histories, and writes a report to stdout. An error means that there is no
// verdict: a file is not a history (*history.FileError), which ends the check, or ctx was canceled.
func Check(ctx context.Context, opts CheckOptions, stdout io.Writer) (CheckResult, error) {
	if len(opts.Files) == 0 {
		return CheckResult{}, errors.New("no history was given")
	}
	if err := opts.Validate(); err != nil {
		return CheckResult{}, &options.Error{Option: "check", Why: err.Error()}
	}
	sources := make([]check.Source, len(opts.Files))
	for i, file := range opts.Files { // fail on a bad path before a slow check starts
		var err error
		if sources[i], err = check.Find(file); err != nil {
			return CheckResult{}, err
		}
	}
	out := terminal.NewPrinter(stdout, opts.Quiet)
	r := CheckResult{Verdict: checker.Valid, Official: checker.Valid, Strict: checker.Valid}
	for _, from := range sources {
		h, err := from.Check(ctx, opts)
		if err != nil {
			return CheckResult{}, err
		}
		r.Histories = append(r.Histories, h)
		r.Official, r.Strict = checker.Worse(r.Official, h.Official), checker.Worse(r.Strict, h.Strict)
		r.Verdict = checker.Worse(r.Verdict, h.Verdict)
		if len(r.Histories) > 1 {
			out.Say("")
		}
		out.Say("%s", printable.Layout(strings.TrimSuffix(describeHistory(h), "\n")))
	}
	out.Answer(r.answer())
	return r, nil
}

// describeHistory returns the report on a history.
func describeHistory(h check.Result) string {
	var b strings.Builder
	total := printable.Count(h.Figures.Operations.Total, "operation", "operations")
	printable.Fprintf(&b, "%s: %s\n", h.File, total)
	if h.Figures.Operations.Total > 0 {
		terminal.WriteCounts(&b, h.Figures.Operations, h.Figures.ByFunction)
	}
	for _, note := range h.Notes {
		printable.Fprintf(&b, "Note: %s\n", note)
	}
	terminal.WriteCheckedAs(&b, h.Checked, h.Quirks, cmp.Or(h.Tool, "Maelstrom"))
	terminal.WriteRaft(&b, h.Raft)
	terminal.WriteCauses(h.Causes, &b, h.Quirks, cmp.Or(h.Tool, "Maelstrom"))
	officially := h.Raft.OfficialLabel()
	if h.Tool != "" {
		officially = "as " + h.Tool + " judges"
	}
	verdicts := terminal.Verdicts(h.Official, h.Strict, officially, "as judged strictly")
	printable.Fprintf(&b, "Verdict: %s\n", verdicts)
	return b.String()
}

// answer returns the answer for the worst history that has the verdict of the whole check.
func (r CheckResult) answer() summary.Answer {
	a := summary.Answer{Verdict: r.Verdict, DetailsAbove: true}
	alike := slices.DeleteFunc(slices.Clone(r.Histories), func(h check.Result) bool {
		return h.Verdict != r.Verdict
	})
	h := judge.Worst(alike,
		func(h check.Result) result.Finding { return summary.FirstFinding(h.Result) })
	a.Finding = h.Explained
	if r.Verdict == checker.Valid {
		a.Unchecked = r.unchecked()
		a.Notes = append(summary.Texts(a.Unchecked), r.remarks()...)
	} else {
		a.Notes = append(summary.TimeoutNotes(h.Unserved),
			summary.Besides(h.Causes, h.Explained, h.Quirks)...)
	}
	if len(r.Histories) > 1 {
		a.Scope = fmt.Sprintf("for %d of %d histories", len(alike), len(r.Histories))
		if r.Verdict != checker.Valid {
			a.Scope += ", first " + h.File
		}
	}
	if !h.Quirks && r.Verdict != checker.Valid && h.Official == checker.Valid {
		a.Notes = append(a.Notes, fmt.Sprintf(
			"%s's rules accept this history. With --maelstrom-quirks, "+
				"they determine the verdict and the exit code.", cmp.Or(h.Tool, "Maelstrom")))
	}
	for _, note := range h.KeyNotes { // a wrong choice of the key may be the whole cause
		if r.Verdict != checker.Valid {
			a.Notes = append(a.Notes, "Check the key: "+note+".")
		}
	}
	return a
}

// remarks returns summary.Remarks for all histories together.
func (r CheckResult) remarks() []string {
	var sum result.Result
	for _, h := range r.Histories {
		sum.Unserved.Add(h.Unserved)
		sum.NullLists += h.NullLists
	}
	return summary.Remarks(sum)
}

// unchecked returns what the tests of the stored runs have not covered, without repetitions.
func (r CheckResult) unchecked() (all []result.Unchecked) {
	isListed := map[result.Unchecked]bool{}
	for _, h := range r.Histories {
		for _, u := range h.NotChecked {
			if !isListed[u] {
				all = append(all, u)
			}
			isListed[u] = true
		}
	}
	return all
}

// CheckCommand is the command line of maelraft check.
type CheckCommand struct {
	CheckOptions `embed:""`
}

// Run checks histories. kong calls it.
func (c CheckCommand) Run() error {
	result, err := Check(context.Background(), c.CheckOptions, os.Stdout)
	return exit.Error(result.Verdict, err)
}
