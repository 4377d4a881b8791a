package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/internal/bench/checker/registers"
	"maelraft/internal/bench/diagnosis"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/store/browse"
	"maelraft/internal/bench/summary"
)

// Result is the outcome for one history.
type Result struct {
	result.Result // has the verdicts and the findings, and the counts of the operations

	File  string
	Notes []string
	// KeyNotes are those of them that doubt the choice of the registers' keys.
	KeyNotes []string
	// NotChecked is what the test of a stored run has not covered.
	NotChecked []result.Unchecked
	Tool       string // whose verdict the official one is, if not Maelstrom's
	// Explained is what to show for the first finding, with advice if there is any.
	Explained result.Finding
}

// Source is a history to check.
type Source struct {
	file string
	run  *storedRun // nil unless the directory of a run of the bench was given
	// jepsenDir is the directory of a run of Maelstrom or another Jepsen test, if that was given.
	jepsenDir string
}

// Find resolves a path, which is a history or a directory such as store/latest.
func Find(path string) (Source, error) {
	if path == Stdin {
		return Source{file: path}, nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return Source{}, &history.FileError{File: path, Err: errors.Unwrap(err)}
	}
	if !info.IsDir() {
		return Source{file: path}, nil
	}
	names := append([]string{store.HistoryFile, store.HistoryFile + ".gz"}, jepsenHistoryFiles...)
	for _, name := range names {
		file := filepath.Join(path, name)
		if _, err := os.Stat(file); err != nil {
			continue
		}
		if !strings.HasPrefix(name, store.HistoryFile) {
			return Source{file: file, jepsenDir: path}, nil
		}
		run, err := readStoredRun(path)
		return Source{file: file, run: run}, err
	}
	err = fmt.Errorf("there is no %s or %s in this directory",
		store.HistoryFile, jepsenHistoryFiles[0])
	latest := filepath.Join(path, store.LatestLink)
	if _, missing := os.Stat(latest); missing == nil {
		err = fmt.Errorf("%w; the newest run is %s", err, latest)
	}
	return Source{}, &history.FileError{File: path, Err: err}
}

// read reads the history. If a run's history.edn lacks results, it changes to its history.txt.
func (s *Source) read(opts Options) (input, error) {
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

// Check reads and judges the history. An error means that there is no verdict.
func (s Source) Check(ctx context.Context, opts Options) (Result, error) {
	in, err := s.read(opts)
	if err != nil {
		return Result{}, err
	}
	h, rules := in.history, conventionsOf(in.history)
	r := Result{File: s.file, Tool: rules.tool, Quirks: opts.MaelstromQuirks}
	if s.run != nil && s.run.Quirks {
		r.Quirks = true
		h.Remarks = append(h.Remarks,
			"the test ran with --maelstrom-quirks: the official verdict counts")
	}
	h.Incomplete = cmp.Or(h.Incomplete, s.missingOperations(h))
	if h.Foreign {
		h.Remarks = append(h.Remarks, rules.remark)
	}
	if r.Checked, err = judge.Check(ctx, in.workload, h); err != nil {
		return Result{}, err
	}
	if err := s.judge(&r, in, opts); err != nil {
		return Result{}, err
	}
	r.Notes, r.Unserved, r.NullLists = h.Remarks, judge.CountUnserved(h), judge.CountNullLists(h)
	r.KeyNotes = h.KeyRemarks
	r.Figures.Operations, r.Figures.ByFunction = figures.Count(h.Ops)
	r.Explained = diagnosis.NameFaults(h, summary.FirstFinding(r.Result))
	if s.run != nil && !opts.Raft && !opts.hasOtherModels(h) {
		r.Explained = s.run.explained(r.Explained)
	}
	if r.Explained.Name == registers.NotLinearizable && in.mayStartWithValue {
		r.Explained.Advice = suggestInitialValue(ctx, in, r.Checked)
	}
	return r, nil
}

// judge decides the verdicts of r, from the checker's result and the files of the run.
func (s *Source) judge(r *Result, in input, opts Options) (err error) {
	h := in.history
	stored := judge.Stored{History: h, OtherModels: opts.hasOtherModels(h)}
	if opts.Raft {
		if stored.Raft, err = s.checkRaft(h); err != nil {
			return err
		}
	}
	if s.run != nil {
		stored.Run = &s.run.Run
		r.NotChecked = s.run.NotChecked
	} else if h.Foreign && len(h.Ops) == 0 && len(h.Notes) > 0 { // Knossos publishes it as valid
		h.Remarks = append(h.Remarks, "the history has only faults and no client operation")
	}
	if s.jepsenDir == "" {
		stored.MayLackItsEnd = s.run == nil && mayLackItsEnd(h)
	} else if err := addJepsenRun(&stored, s.jepsenDir, in.test); err != nil {
		return err
	}
	judge.Decide(&r.Result, stored.Evidence(), r.Checked)
	if s.jepsenDir != "" {
		remarkOnJepsenVerdict(h, s.jepsenDir, r.Causes)
	}
	return nil
}

// missingOperations returns how the results of a run show that its history is cut off, or "".
// Without a checksum, nothing else may show it.
func (s *Source) missingOperations(h *history.History) string {
	counted, file := int64(0), resultfile.Name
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
func (o Options) hasOtherModels(h *history.History) bool {
	return o.ConsistencyModels != "" && len(h.Models) > 0 &&
		o.ConsistencyModels != strings.Join(h.Models, ",")
}

// mayLackItsEnd reports whether a history without a checksum lacks the final operations that its
// test must have ended with. Only the bench marks those of kafka.
func mayLackItsEnd(h *history.History) bool {
	has := func(phase history.Phase) bool {
		return slices.ContainsFunc(h.Ops, func(o *history.Op) bool { return o.Phase == phase })
	}
	marksFinals := options.IsKeyless(h.Workload) || (h.Workload == "kafka" && has(history.Load))
	return !h.Sealed && marksFinals && !has(history.Final)
}
