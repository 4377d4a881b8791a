package judge

import (
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/options/spec"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/result/subject"
)

// Stored is a history from a file, with what the directory of its run records.
type Stored struct {
	History *history.History
	// Run is the result of a test of the bench, or nil. A test judges more than its history shows
	// (protocol violations, availability, mute nodes, crashes), so its causes are taken over.
	Run *resultfile.Run
	// OtherModels means that the checker had other consistency models than in that test.
	OtherModels bool
	// Raft is the check of the run's messages, or nil if that does not count.
	Raft *raftcheck.Result
	// MayLackItsEnd means that the history may be cut off, although nothing proves it.
	MayLackItsEnd bool
	// LeastOK is the --availability of a run of Jepsen, and Crash what ended it early, or "".
	LeastOK float64
	Crash   string
}

// Evidence returns the history as evidence for Decide.
func (s Stored) Evidence() *Evidence {
	e := &Evidence{History: s.History, raft: s.Raft, isFile: true, stored: s}
	isVoid := func(c result.Cause) bool { return c.Subject == voidTest }
	e.isVoid = s.Run != nil && slices.ContainsFunc(s.Run.Causes, isVoid)
	e.Test.Rules = spec.Rules{LeastOK: s.LeastOK, CountsFinals: true}
	return e
}

// crashedJepsenRun reports a run of Jepsen that did not finish.
func crashedJepsenRun(e *Evidence) []cause {
	if e.stored.Crash == "" {
		return nil
	}
	text := "the test did not finish: " + e.stored.Crash
	c := forBoth(subject.Of(subject.Failure, ""), checker.Unknown, text)
	c.rank = rankCrash
	return []cause{c}
}

// Incomplete is the subject of the cause for a history that is cut off.
var Incomplete = testRule("incomplete")

func incompleteHistory(e *Evidence) []cause {
	if e.History.Incomplete == "" {
		return nil
	}
	text := "the history is incomplete: " + e.History.Incomplete
	return []cause{forBoth(Incomplete, checker.Unknown, text)}
}

// recordedCauses takes over the causes of a stored run. They come first if they say why the test
// did not judge this history as the checker does.
func recordedCauses(e *Evidence) (all []cause) {
	run := e.stored.Run
	if run == nil {
		return nil
	}
	position := rankOrdinary
	if run.WasAborted() || run.WasDenied() || run.Excused {
		position = rankEnding
	}
	for _, c := range withoutNullLists(run.RecordedCauses(e.stored.OtherModels), e.History) {
		if first, _, more := strings.Cut(c.Text, "\n"); more { // a crash quotes the node's log
			c.Text = first + " (" + resultfile.Name + " has the details)"
		}
		all = append(all, cause{Cause: c, rank: position, isRecorded: true})
	}
	return all
}
