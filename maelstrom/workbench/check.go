package workbench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"maelraft/maelstrom/internal/plain"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/report"
	"maelraft/maelstrom/workbench/workload"
)

// CheckOptions selects the histories to check and the rules. The tags make it a kong command.
type CheckOptions struct {
	// Files are the paths of the histories. The path "-" stands for the standard input.
	Files []string `help:"History files in EDN, JSON or Jepsen's text lines, optionally gzipped; - for stdin; or run directories such as store/latest. For a directory, the verdict includes the failures that the test recorded there, such as crashes." arg:"" name:"file"`
	// Workload and ConsistencyModels are for Maelstrom's files, which record neither. The workload
	// can usually be inferred from the operations.
	Workload          string `help:"Workload of the history, if it cannot be inferred from the file." short:"w" placeholder:"NAME"`
	ConsistencyModels string `help:"Consistency models that transactions must satisfy. Default: those in the file, or strict-serializable." placeholder:"NAMES"`
	// Conventions is "maelstrom" or "jepsen" to override the recognized origin of the files.
	Conventions string `help:"Judge registers and transactions as from 'maelstrom', or as from another 'jepsen' test, Knossos or Elle. Default: recognized from the file." placeholder:"NAME"`
	// MaelstromQuirks makes the official verdict the one that counts.
	MaelstromQuirks bool `help:"Use Maelstrom's verdict instead of the strict one."`
	// Raft also checks the stored messages of each run.
	Raft bool `help:"Also require the messages of a stored run to obey the rules of Raft. Needs run directories."`
	// Quiet leaves only the final verdict line.
	Quiet bool `help:"Print only the verdict line."`
}

// CheckResult is the outcome of a check. Its verdicts are the worst of those
// of its histories: invalid is worse than unknown, unknown worse than valid.
type CheckResult struct {
	// Verdict is the one that counts: the official one with quirks, whether of the check or of a
	// stored run, else the strict one.
	Verdict checker.Verdict
	// Official is what Maelstrom would say; Strict is the strict verdict.
	Official, Strict checker.Verdict
	// Histories has the result for each of CheckOptions.Files, in order.
	Histories []CheckedHistory
}

// ExitCode is 0 for valid, 1 for invalid and 2 for unknown.
func (r CheckResult) ExitCode() int { return exitCode(r.Verdict) }

// CheckedHistory is the result for one history.
type CheckedHistory struct {
	// File is where the history came from.
	File string
	// Official and Strict are the verdicts. For a history of Maelstrom or the bench, they also
	// require that every function succeeded at least once.
	Official, Strict checker.Verdict
	// Quirks reports that the official verdict counts.
	Quirks bool
	// Reasons explains why a verdict is not valid.
	Reasons []string
	// Notes has remarks on how the file was interpreted.
	Notes []string
	// Operations counts all client operations; ByFunction splits them.
	Operations figures.Counts
	ByFunction map[string]figures.Counts
	// Checked is the checker's part.
	Checked checker.Result
	// Raft is the result for the messages, or nil without CheckOptions.Raft.
	Raft *report.Raft

	tool string // whose verdict the official one is, if not Maelstrom's
}

// verdict returns the verdict that counts.
func (h CheckedHistory) verdict(quirks bool) checker.Verdict {
	if quirks {
		return h.Official
	}
	return h.Strict
}

// FileError is a file that cannot be read as a history.
type FileError = history.FileError

// Check reads and checks histories, and writes a report to stdout. An error means that there is no
// verdict: a file is not a history (*FileError), which ends the check, or ctx was canceled.
func Check(ctx context.Context, opts CheckOptions, stdout io.Writer) (CheckResult, error) {
	if len(opts.Files) == 0 {
		return CheckResult{}, errors.New("no history was given")
	}
	if err := opts.validate(); err != nil {
		return CheckResult{}, &OptionError{Option: "check", Why: err.Error()}
	}
	sources := make([]source, len(opts.Files))
	for i, file := range opts.Files { // fail on a bad path before a slow check starts
		var err error
		if sources[i], err = findSource(file); err != nil {
			return CheckResult{}, err
		}
	}
	out := report.NewPrinter(stdout, opts.Quiet)
	r := CheckResult{Verdict: checker.Valid, Official: checker.Valid, Strict: checker.Valid}
	for _, from := range sources {
		h, err := checkHistory(ctx, from, opts)
		if err != nil {
			return CheckResult{}, err
		}
		r.Histories = append(r.Histories, h)
		r.Official, r.Strict = checker.Worse(r.Official, h.Official), checker.Worse(r.Strict, h.Strict)
		r.Verdict = checker.Worse(r.Verdict, h.verdict(h.Quirks))
		out.Say("%s", plain.Layout(h.Text(h.Quirks)))
	}
	out.Verdict(r.Verdict)
	return r, nil
}

// source is a history to check.
type source struct {
	file string
	run  *storedRun // nil unless the directory of a run was given
}

// findSource resolves a path, which is a history or a directory such as store/latest.
func findSource(path string) (source, error) {
	if path == stdinPath {
		return source{file: path}, nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return source{}, &FileError{File: path, Err: errors.Unwrap(err)}
	}
	if !info.IsDir() {
		return source{file: path}, nil
	}
	names := []string{historyFile, historyFile + ".gz", "history.edn", "history.edn.gz", "history.txt"}
	for _, name := range names {
		file := filepath.Join(path, name)
		if _, err := os.Stat(file); err != nil {
			continue
		}
		if !strings.HasPrefix(name, historyFile) {
			return source{file: file}, nil // Maelstrom's directory
		}
		run, err := readStoredRun(path)
		return source{file, run}, err
	}
	err = fmt.Errorf("there is no %s in this directory", historyFile)
	latest := filepath.Join(path, latestLink)
	if _, missing := os.Stat(latest); missing == nil {
		err = fmt.Errorf("%w; the newest run is %s", err, latest)
	}
	return source{}, &FileError{File: path, Err: err}
}

func checkHistory(ctx context.Context, from source, opts CheckOptions) (CheckedHistory, error) {
	h, w, err := readHistory(from.file, opts)
	if err != nil {
		return CheckedHistory{}, err
	}
	quirks := opts.MaelstromQuirks
	if from.run != nil && from.run.quirks() {
		quirks = true
		h.Remarks = append(h.Remarks,
			"the test ran with --maelstrom-quirks: the official verdict counts")
	}
	rules := conventionsOf(h)
	if h.Foreign {
		quirks, h.Remarks = quirks || rules.official, append(h.Remarks, rules.remark)
	}
	j, err := judge(ctx, w, h, quirks)
	if err != nil {
		return CheckedHistory{}, err
	}
	if from.run != nil && from.run.Excused {
		j.distrustTiming()
	}
	raft, err := checkStoredRaft(&j, from, h.Nodes, opts)
	if err != nil {
		return CheckedHistory{}, err
	}
	if from.run != nil {
		otherModels := opts.ConsistencyModels != "" && len(h.Models) > 0 &&
			opts.ConsistencyModels != strings.Join(h.Models, ",")
		j.addStoredRun(from.run, h, otherModels)
	} else {
		addFileRules(&j, h)
	}
	if h.Incomplete != "" {
		j.add(checker.Unknown, "the history is incomplete: "+h.Incomplete)
	}
	out := CheckedHistory{
		File: from.file, Official: j.official, Strict: j.strict, Quirks: quirks,
		Reasons: j.reasons, Notes: h.Remarks, Checked: j.checked, Raft: raft, tool: rules.tool,
	}
	out.Operations, out.ByFunction = figures.Count(h.Ops)
	return out, nil
}

// addFileRules applies the rules for a history that is checked without the results of its run.
func addFileRules(j *judgement, h *history.History) {
	switch {
	case !h.Foreign, len(h.Ops) == 0 && len(h.Notes) == 0:
		j.addHistoryRules(h)
	case len(h.Ops) == 0: // Knossos publishes such a history as valid
		h.Remarks = append(h.Remarks, "the history has only faults and no client operation")
	}
}

// readHistory reads a history and returns it with the workload that checks it.
func readHistory(file string, opts CheckOptions) (*history.History, workload.Workload, error) {
	r, err := openHistory(file)
	if err != nil {
		return nil, nil, err
	}
	if file != stdinPath {
		defer func() { _ = r.Close() }() // it was only read
	}
	o := DefaultOptions() // an empty history fits any workload
	o.Nodes, o.Workload = r.Nodes, cmp.Or(opts.workload(), r.Workload, o.Workload)
	o.ConsistencyModels = cmp.Or(opts.ConsistencyModels, strings.Join(r.Models, ","), o.ConsistencyModels)
	if err := o.validateTransactions(); err != nil {
		return nil, nil, &OptionError{Option: "check", Why: err.Error()}
	}
	w := newWorkload(o, 0).Workload
	if w == nil {
		err := fmt.Errorf("unknown workload %.50q: set --workload to one of %s",
			o.Workload, strings.Join(workloadNames, ", "))
		return nil, nil, &FileError{File: file, Err: err}
	}
	guessed := opts.Workload == "" && r.Workload == ""
	r.Workload = o.Workload
	if opts.Conventions != "" && r.Nodes == nil {
		r.Foreign = opts.Conventions == jepsenConventions
	}
	h, err := r.Read(w.Empty)
	if err == nil && guessed && len(h.Ops) > 0 {
		err = &FileError{Err: errors.New("the history has only reads")}
	}
	if err != nil {
		return nil, nil, explainReadError(err, file, guessed)
	}
	if strings.HasPrefix(o.Workload, "txn-") && len(r.Models) == 0 && opts.ConsistencyModels == "" {
		h.Remarks = append(h.Remarks, "transactions are checked against "+o.ConsistencyModels+
			" because the file names no model; use --consistency-models to choose another")
	}
	return h, w, nil
}

// Text returns the report on a history.
func (h CheckedHistory) Text(quirks bool) string {
	var b strings.Builder
	plain.Fprintf(&b, "%s: %s\n", h.File, plain.Count(h.Operations.Total, "operation", "operations"))
	if h.Operations.Total > 0 {
		report.WriteCounts(&b, h.Operations, h.ByFunction)
	}
	for _, note := range h.Notes {
		plain.Fprintf(&b, "Note: %s\n", note)
	}
	report.WriteCheckedAs(&b, h.Checked, quirks, cmp.Or(h.tool, "Maelstrom"))
	report.WriteRaft(&b, h.Raft)
	report.WriteReasons(&b, h.Reasons, h.verdict(quirks), quirks)
	officially := h.Raft.OfficialLabel()
	if h.tool != "" {
		officially = "as " + h.tool + " judges"
	}
	plain.Fprintf(&b, "Verdict: %s\n", report.Verdicts(h.Official, h.Strict, officially, "as judged strictly"))
	return b.String()
}
