package check

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/internal/base/datadir"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/store"
)

// This file reads what a test of the bench has stored beside its history.

// storedRun is the result of a stored test.
type storedRun struct {
	resultfile.Run
	findings []result.Finding // none in the results of earlier releases
}

// readStoredRun reads the results in a directory. It returns nil if no test has run there.
func readStoredRun(dir string) (*storedRun, error) {
	file := filepath.Join(dir, resultfile.Name)
	text, err := resultfile.Read(file)
	if errors.Is(err, fs.ErrNotExist) {
		if _, err := os.Stat(filepath.Join(dir, store.LogsDir)); err != nil {
			return nil, nil
		}
		return &storedRun{
			Official: checker.Unknown, Strict: checker.Unknown,
			Reasons: []string{"the test did not finish: there is no " + resultfile.Name},
		}, nil
	}
	if err != nil {
		return nil, &history.FileError{File: file, Err: errors.Unwrap(err)}
	}
	parsed, err := resultfile.Parse(text)
	if err != nil {
		err = fmt.Errorf("not a test result: %w", err)
		return nil, &history.FileError{File: file, Err: err}
	}
	var explained struct{ Findings []result.Finding }
	_ = json.Unmarshal(text, &explained) // the verdict does not depend on them
	run := storedRun{parsed, explained.Findings}
	if !resultfile.IsVerdict(run.Official) || !resultfile.IsVerdict(run.Strict) {
		return nil, &history.FileError{File: file, Err: errors.New("it has no verdict")}
	}
	return &run, run.addMissedTargets(filepath.Join(dir, resultfile.MissedFile))
}

// addMissedTargets adds the verdict of the run's challenge, if that was not passed.
func (r *storedRun) addMissedTargets(file string) error {
	text, err := resultfile.Read(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return &history.FileError{File: file, Err: errors.Unwrap(err)}
	}
	missed, verdict := resultfile.ParseMissed(text)
	r.Official, r.Strict = checker.Worse(r.Official, verdict), checker.Worse(r.Strict, verdict)
	r.Reasons = append(r.Reasons, missed...)
	if r.Causes != nil {
		r.Causes = append(r.Causes, resultfile.MissedCauses(missed, verdict)...)
	}
	return nil
}

// operations returns how many operations the history must have at least.
func (r *storedRun) operations() int {
	return r.Figures.Operations.Total + r.Finals.Served
}

// checkRaft checks the messages of a stored run.
func (s *Source) checkRaft(h *history.History) (*raftcheck.Result, error) {
	if s.run == nil {
		err := errors.New("--raft needs the directory of a run of maelraft test")
		return nil, &history.FileError{File: s.file, Err: err}
	}
	dir, flags := filepath.Dir(s.file), s.run.Options
	premise := raftcheck.SomeRaft
	if course.Find(s.run.Challenge) != nil {
		premise = raftcheck.PaperRaft
	}
	namesNode := func(arg string) bool { return strings.Contains(arg, datadir.Placeholder) }
	found, err := raftcheck.CheckDir(dir, raftcheck.Cluster{
		Premise:        premise,
		HasDirectories: flags.DataFlag != "" || slices.ContainsFunc(flags.NodeArgs, namesNode),

		Nodes: h.Nodes, Names: raftmsg.ValidNames(flags.RaftNames), Wipe: raftcheck.FirstWipe(h),
		ChangesMembers: slices.Contains(strings.Split(flags.Nemesis, ","), faults.Members),
	})
	if err != nil {
		file := filepath.Join(dir, network.MessagesFile)
		return nil, &history.FileError{File: file, Err: cmp.Or(errors.Unwrap(err), err)}
	}
	found.Counts = true
	return &found, nil
}

// explained returns the first finding of the stored test in place of f, if both lead to one
// verdict. The test had the messages and the nodes' logs, so only its finding can have advice.
func (r *storedRun) explained(f result.Finding) result.Finding {
	if len(r.findings) > 0 && r.findings[0].Verdict == f.Verdict {
		stored := r.findings[0]
		stored.Evidence = evidence.Recall(stored.Evidence.Strings(), f.Evidence)
		return stored
	}
	return f
}
