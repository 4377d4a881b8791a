package workbench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/checker/registers"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/browse"
	"maelraft/maelstrom/workbench/report"
)

// CheckOptions selects the histories to check and the rules. The tags make it a kong command.
type CheckOptions struct {
	// Files are the paths of the histories. The path "-" stands for the standard input.
	Files []string `help:"History files in EDN, JSON or Jepsen's text lines, optionally gzipped; - for stdin; or run directories such as store/latest. For a directory, the verdict includes the failures that the test recorded there, such as crashes." arg:"" name:"file"`
	// Workload and ConsistencyModels override what the files record. Maelstrom records them only
	// in its log, but the workload can usually be inferred from the operations.
	Workload          string `help:"Workload of the history. Default: the one that the run's files record, or that the operations identify." short:"w" placeholder:"NAME"`
	ConsistencyModels string `help:"Consistency models that transactions must satisfy. Default: those that the run's files record, or strict-serializable." placeholder:"NAMES"`
	// Conventions is "maelstrom" or "jepsen" to override the recognized origin of the files.
	Conventions string `help:"Judge registers and transactions as from 'maelstrom', or as from another 'jepsen' test, Knossos or Elle. Default: recognized from the file." placeholder:"NAME"`
	// InitialValue is the JSON of the value with which each register starts, or "" if it is empty.
	InitialValue string `help:"Value with which each register starts, such as 0 or '\"\"'. Default: it starts empty." placeholder:"VALUE"`
	// KeyField is history.Reader.KeyField.
	KeyField string `help:"Field of an event that holds the key of a register, or 'none'. Default: key or k." placeholder:"NAME"`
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
	// Causes is what the verdicts and the reasons are derived from.
	Causes report.Causes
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

	tool     string         // whose verdict the official one is, if not Maelstrom's
	finding  report.Finding // the one to start with
	unserved figures.Unserved
	nulls    int // see report.Result.NullLists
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
		if len(r.Histories) > 1 {
			out.Say("")
		}
		out.Say("%s", printable.Layout(strings.TrimSuffix(h.Text(h.Quirks), "\n")))
	}
	out.Answer(r.answer())
	return r, nil
}

// source is a history to check.
type source struct {
	file string
	run  *storedRun // nil unless the directory of a run of the bench was given
	// jepsenDir is the directory of a run of Maelstrom or another Jepsen test, if that was given.
	jepsenDir string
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
	names := append([]string{historyFile, historyFile + ".gz"}, jepsenHistoryFiles...)
	for _, name := range names {
		file := filepath.Join(path, name)
		if _, err := os.Stat(file); err != nil {
			continue
		}
		if !strings.HasPrefix(name, historyFile) {
			return source{file: file, jepsenDir: path}, nil
		}
		run, err := readStoredRun(path)
		return source{file: file, run: run}, err
	}
	err = fmt.Errorf("there is no %s or %s in this directory", historyFile, jepsenHistoryFiles[0])
	latest := filepath.Join(path, latestLink)
	if _, missing := os.Stat(latest); missing == nil {
		err = fmt.Errorf("%w; the newest run is %s", err, latest)
	}
	return source{}, &FileError{File: path, Err: err}
}

// read reads the history. If a run's history.edn lacks results, it changes to its history.txt.
func (s *source) read(opts CheckOptions) (input, error) {
	in, err := readInput(s.file, opts)
	if s.jepsenDir == "" || !errors.Is(err, history.ErrPollWithoutResult) {
		return in, err
	}
	s.file = filepath.Join(s.jepsenDir, jepsenTextFile)
	if _, missing := os.Stat(s.file); missing != nil {
		return in, err
	}
	if in, err = readInput(s.file, opts); err == nil {
		in.history.Remarks = append(in.history.Remarks,
			"history.edn lacks the messages of some polls, so "+jepsenTextFile+" is checked")
	}
	return in, err
}

func checkHistory(ctx context.Context, from source, opts CheckOptions) (CheckedHistory, error) {
	in, err := from.read(opts)
	if err != nil {
		return CheckedHistory{}, err
	}
	h, quirks := in.history, opts.MaelstromQuirks
	if from.run != nil && from.run.Quirks {
		quirks = true
		h.Remarks = append(h.Remarks,
			"the test ran with --maelstrom-quirks: the official verdict counts")
	}
	h.Incomplete = cmp.Or(h.Incomplete, from.missingOperations(h))
	rules := conventionsOf(h)
	if h.Foreign {
		h.Remarks = append(h.Remarks, rules.remark)
	}
	j, err := judge(ctx, in.workload, h)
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
	if err := from.addRules(&j, in, opts); err != nil {
		return CheckedHistory{}, err
	}
	out := CheckedHistory{
		File: from.file, Official: j.official(), Strict: j.strict(), Quirks: quirks,
		Causes: j.causes, Reasons: j.causes.Reasons(quirks),
		Notes: h.Remarks, Checked: j.checked, Raft: raft, tool: rules.tool,
	}
	out.Operations, out.ByFunction = figures.Count(h.Ops)
	out.unserved, out.nulls = countUnserved(h), countNullLists(h)
	out.finding = out.firstFinding()
	if from.run != nil && !opts.Raft && !opts.hasOtherModels(h) {
		out.finding = from.run.explained(out.finding)
	}
	if out.finding.Name == registers.NotLinearizable && in.mayStartWithValue {
		out.finding.Advice = suggestInitialValue(ctx, in, j.checked)
	}
	return out, nil
}

// missingOperations returns how the results of a run show that its history is cut off, or "".
// Without a checksum, nothing else may show it.
func (s *source) missingOperations(h *history.History) string {
	counted, file := int64(0), resultsFile
	if s.run != nil {
		counted = int64(s.run.operations())
	} else if s.jepsenDir != "" {
		file = jepsenResultsFile
		if stored, err := browse.ReadJepsenResults(filepath.Join(s.jepsenDir, file)); err == nil {
			counted = stored.Operations
		}
	}
	if int64(len(h.Ops)) >= counted {
		return ""
	}
	return fmt.Sprintf("it has %d operations, and %s counts %d", len(h.Ops), file, counted)
}

// hasOtherModels reports whether the options name other consistency models than the history.
func (o CheckOptions) hasOtherModels(h *history.History) bool {
	return o.ConsistencyModels != "" && len(h.Models) > 0 &&
		o.ConsistencyModels != strings.Join(h.Models, ",")
}

// addRules adds what the source shows besides the checker's result.
func (s *source) addRules(j *judgment, in input, opts CheckOptions) error {
	h := in.history
	if s.run != nil {
		j.addStoredRun(s.run, h, opts.hasOtherModels(h))
	} else {
		addFileRules(j, h)
	}
	if isLoneFile := s.run == nil && s.jepsenDir == ""; isLoneFile && mayLackItsEnd(h) {
		j.excuseFailures() // the success may be in the missing part
	}
	if s.jepsenDir != "" {
		if err := addJepsenRun(j, s.jepsenDir, in.test, h); err != nil {
			return err
		}
	}
	if h.Incomplete != "" {
		j.addIncomplete(h.Incomplete)
	}
	return nil
}

// addFileRules applies the rules for a history that is checked without the results of its run.
func addFileRules(j *judgment, h *history.History) {
	switch {
	case !h.Foreign, len(h.Ops) == 0 && len(h.Notes) == 0:
		j.addHistoryRules(h)
	case len(h.Ops) == 0: // Knossos publishes such a history as valid
		h.Remarks = append(h.Remarks, "the history has only faults and no client operation")
	}
}

// mayLackItsEnd reports whether a history without a checksum lacks the final operations that its
// test must have ended with. Only the bench marks those of kafka.
func mayLackItsEnd(h *history.History) bool {
	has := func(phase history.Phase) bool {
		return slices.ContainsFunc(h.Ops, func(o *history.Op) bool { return o.Phase == phase })
	}
	marksFinals := slices.Contains(keyless, h.Workload) || h.Workload == "kafka" && has(history.Load)
	return !h.Sealed && marksFinals && !has(history.Final)
}

// Text returns the report on a history.
func (h CheckedHistory) Text(quirks bool) string {
	var b strings.Builder
	total := printable.Count(h.Operations.Total, "operation", "operations")
	printable.Fprintf(&b, "%s: %s\n", h.File, total)
	if h.Operations.Total > 0 {
		report.WriteCounts(&b, h.Operations, h.ByFunction)
	}
	for _, note := range h.Notes {
		printable.Fprintf(&b, "Note: %s\n", note)
	}
	report.WriteCheckedAs(&b, h.Checked, quirks, cmp.Or(h.tool, "Maelstrom"))
	report.WriteRaft(&b, h.Raft)
	causes := h.Causes
	if causes == nil { // the caller has built h
		causes = report.CausesOf(h.Reasons, h.Official, h.Strict)
	}
	causes.Write(&b, quirks, cmp.Or(h.tool, "Maelstrom"))
	officially := h.Raft.OfficialLabel()
	if h.tool != "" {
		officially = "as " + h.tool + " judges"
	}
	verdicts := report.Verdicts(h.Official, h.Strict, officially, "as judged strictly")
	printable.Fprintf(&b, "Verdict: %s\n", verdicts)
	return b.String()
}
