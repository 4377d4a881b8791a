package diagnosis

import (
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/counters"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/checker/registers"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/workload/txn"
	"maelraft/internal/bench/workload/uniqueids"
)

// workloadRules explain what clients saw.
var workloadRules = []rule{
	// A node that forgets makes its peers send again, so this precedes a flood.
	onAnomaly(setReplaced, sets.Forgotten),

	// An overloaded or blocked node, or one that serves nothing, explains lost updates.
	onAnomaly(forwardingLoop, checker.Flood),
	duringFlood,
	onUnserved(errorPassedOn),
	onUnserved(ownError),
	onUnserved(waitForReply),
	onUnserved(handlerFailed),
	onUnserved(noReply),

	// Swapped pairs make every message seem lost, wherever the nodes keep it.
	pairsSwapped,

	// Nodes that do not communicate explain every difference between them.
	onAnomaly(unlessException(keptLocally), divergence...),
	onAnomaly(rejectedByPeers, divergence...),

	// Nodes that keep their state in a service.
	onAnomaly(staleCounter, counters.Disagree), // this name fits best, if the check reports it
	onAnomaly(staleCounter, wrongCounts...),
	onAnomaly(overwrittenCounter, wrongCounts...),
	onAnomaly(overwritten, lostUpdates...),
	onAnomaly(failedCASAcknowledged, slices.Concat(wrongCounts, lostUpdates)...),
	onAnomaly(staleService, divergence...),

	onAnomaly(unlessException(elementNotSpread), sets.Lost),

	onAnomaly(countedFromRestart, wrongReads...),
	// A dropped decrement leaves a sum too high, as a wrong merge does.
	onAnomaly(unlessException(lastGossip), wrongReads...),
	onAnomaly(maximumOfTotals, wrongCounts...),
	onAnomaly(maximumOfSignedCounts, wrongCounts...),
	onAnomaly(repeatsAdded, wrongCounts...),

	onAnomaly(pollExcludesOffset, logs.PollSkip, logs.LostWrite, logs.Unseen),
	onAnomaly(commitKeptLocally, logs.LostCommit),
	onAnomaly(sendNotSpread, logs.Unseen),

	onAnomaly(writeNotSpread, txn.Disagree),
	onAnomaly(writesUnordered, isolation.CyclicVersions, isolation.DirtyWrite),

	onAnomaly(casNeverFails, registers.NotLinearizable),
	onAnomaly(forgottenInRestart, registers.NotLinearizable),

	onAnomaly(idRounded, uniqueids.Duplicate),
	onAnomaly(idRepeated, uniqueids.Duplicate),

	// A kill may fall between two operations by chance, so every other cause comes first.
	onAnomaly(lostWithDisk, lostData...),
	onAnomaly(contradictedAfterRestart, contradictions...),
	onAnomaly(missingAfterRestart, missingAtEnd...),

	// This mistake explains no other finding.
	onAnomaly(zeroForNoCommit, logs.PhantomCommit),
}

// rules lists all rules. A cause that can explain other findings precedes their causes.
var rules = slices.Concat(startRules, []rule{failedRecovery}, raftRules, workloadRules)

// Groups of anomalies. A name stands for its process and realtime variants too.
var (
	// wrongCounts are about the final reads of a counter, and wrongReads about any.
	wrongCounts = []string{counters.Lost, counters.Twice, counters.WrongSum, counters.Disagree}
	wrongReads  = slices.Concat(wrongCounts, []string{counters.OutOfReach, counters.Fell})
	// staleStates are what transactions show if they miss finished ones.
	staleStates = []string{
		isolation.ReadSkew, isolation.NonAdjacent, isolation.WriteSkew, isolation.LostUpdate,
		isolation.IncompatibleOrder, isolation.CyclicVersions,
	}
	// missedUpdates can follow if a node acts without the updates of another.
	missedUpdates = slices.Concat(staleStates, []string{
		sets.Lost, logs.InconsistentOffsets, logs.LostWrite, logs.Unseen, logs.NonmonotonicSend,
		uniqueids.Duplicate,
	})
	// contradictions can follow if the nodes start over with an empty state.
	contradictions = slices.Concat(staleStates, []string{
		logs.InconsistentOffsets, logs.NonmonotonicSend, logs.LostCommit, uniqueids.Duplicate,
	})
	// missingAtEnd show only at the end of a test, although their operation is the earlier update.
	// Transactions have a lost write of the same name.
	missingAtEnd = []string{logs.LostWrite, logs.Unseen}
	// lostUpdates can follow if an update of a service undoes another.
	lostUpdates = slices.Concat(missedUpdates, []string{sets.Forgotten})
	// lostData can follow if nodes lose some of what they have stored.
	lostData = slices.Concat(divergence, lostUpdates, wrongReads)
	// divergence can follow if nodes have different states.
	divergence = slices.Concat(missedUpdates, []string{
		counters.Lost, counters.WrongSum, counters.Disagree, logs.LostCommit, logs.PollSkip,
		registers.NotLinearizable,
	})
)

// onAnomaly returns a rule for the anomalies of the given names.
func onAnomaly(explain func(*run, checker.Anomaly) explanation, names ...string) rule {
	return func(r *run, f result.Finding) explanation {
		if f.Anomaly == nil || !slices.Contains(names, baseName(f.Anomaly.Name)) {
			return explanation{}
		}
		return explain(r, r.example(f))
	}
}

// example returns the anomaly to explain for a finding, with its operations in their fixed places.
func (r *run) example(f result.Finding) checker.Anomaly { return r.wholeExample(f).WithoutCited() }

// wholeExample prefers the anomaly of the strict check, because only that names the nodes and the
// operations involved.
func (r *run) wholeExample(f result.Finding) checker.Anomaly {
	isNamed := func(a checker.Anomaly) bool { return a.Name == f.Anomaly.Name }
	if a := find(r.result.Checked.Strict.Anomalies, isNamed); a.Name != "" {
		return a
	}
	return *f.Anomaly
}

// strictExample returns the strict check's first anomaly of a name, or the zero Anomaly.
func (r *run) strictExample(name string) checker.Anomaly {
	isNamed := func(a checker.Anomaly) bool { return a.Name == name }
	return find(r.result.Checked.Strict.Anomalies, isNamed).WithoutCited()
}
