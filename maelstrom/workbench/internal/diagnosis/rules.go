package diagnosis

import (
	"slices"
	"strings"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/checker/counters"
	"maelraft/maelstrom/workbench/checker/isolation"
	"maelraft/maelstrom/workbench/checker/logs"
	"maelraft/maelstrom/workbench/checker/registers"
	"maelraft/maelstrom/workbench/checker/sets"
	"maelraft/maelstrom/workbench/report"
	"maelraft/maelstrom/workbench/workload/txn"
	"maelraft/maelstrom/workbench/workload/uniqueids"
)

// workloadRules explain what clients saw.
var workloadRules = []rule{
	// A node that forgets makes its peers send again, so this precedes a flood.
	onAnomaly(setEmptiedByRead, sets.Forgotten),
	onAnomaly(setReplaced, sets.Forgotten),

	// An overloaded or blocked node, or one that serves nothing, explains lost updates.
	onAnomaly(forwardingLoop, checker.Flood),
	onUnserved(errorPassedOn),
	onUnserved(ownError),
	onUnserved(lateReply),
	onUnserved(silentAfterError),
	onUnserved(discardedWhileWaiting),
	onUnserved(waitForReply),
	onUnserved(handlerFailed),
	onUnserved(noReply),

	// Nodes that do not communicate explain every difference between them.
	onAnomaly(unlessException(keptLocally), divergence...),
	onAnomaly(rejectedByPeers, divergence...),

	// Nodes that keep their state in a service.
	onAnomaly(staleCounter, counters.Disagree), // this name fits best, if the check reports it
	onAnomaly(staleCounter, wrongCounts...),
	onAnomaly(overwrittenCounter, wrongCounts...),
	onAnomaly(overwritten, lostUpdates...),
	onAnomaly(failedCASAcknowledged, slices.Concat(wrongCounts, lostUpdates)...),
	onAnomaly(casInTwoSteps, registers.NotLinearizable),
	onAnomaly(staleService, divergence...),
	onAnomaly(committedKeyByKey, slices.Concat(dirtyStates, staleStates)...),
	onAnomaly(addRepeated, wrongCounts...),

	onAnomaly(elementAsString, sets.Phantom),
	onAnomaly(elementStoredTwice, sets.Duplicate),
	onAnomaly(unlessException(elementNotSpread), sets.Lost),

	onAnomaly(deltaMisread, wrongCounts...),
	onAnomaly(countedFromRestart, wrongCounts...),
	onAnomaly(counterReplaced, wrongCounts...),
	onAnomaly(deltasDropped, wrongCounts...),
	onAnomaly(unlessException(peersIgnored), wrongCounts...),
	onAnomaly(maximumOfTotals, wrongCounts...),
	onAnomaly(maximumOfSignedCounts, wrongCounts...),
	onAnomaly(repeatsAdded, wrongCounts...),

	onAnomaly(pairSwapped, logs.Phantom),
	onAnomaly(pollStartsWrong, wrongPolls...),
	onAnomaly(pollUnsorted, logs.IntNonmonotonicPoll),
	onAnomaly(offsetOfFailedCAS, logs.InconsistentOffsets),
	onAnomaly(offsetAssignedAlone, logs.InconsistentOffsets),
	onAnomaly(commitKeptLocally, logs.LostCommit),
	onAnomaly(commitOfZero, logs.PhantomCommit),
	onAnomaly(sendNotSpread, logs.Unseen, logs.PollSkip, logs.IntPollSkip),

	onAnomaly(definiteErrorTookEffect, logs.AbortedRead, isolation.DirtyUpdate, sets.Phantom),
	onAnomaly(readsOutOfOrder, isolation.Internal, isolation.FutureRead),
	onAnomaly(intermediateWriteSent, isolation.IntermediateRead),
	onAnomaly(writeNotSpread, txn.Disagree),
	onAnomaly(transactionRanAlone, staleStates...),

	onAnomaly(casNeverFails, registers.NotLinearizable),
	onAnomaly(refusedAfterForwarding, registers.NotLinearizable),
	onAnomaly(forgottenInRestart, registers.NotLinearizable),
	onAnomaly(servedAlone, registers.NotLinearizable),

	onAnomaly(idRepeated, uniqueids.Duplicate),

	// A kill may fall between two operations by chance, so every other cause comes first.
	onAnomaly(contradictedAfterRestart, contradictions...),
	onAnomaly(missingAfterRestart, missingAtEnd...),
}

// rules lists all rules. A cause that can explain other findings precedes their causes.
var rules = slices.Concat(startRules, raftRules, workloadRules)

// Groups of anomalies. A name stands for its process and realtime variants too.
var (
	wrongCounts = []string{
		counters.Lost, counters.Twice, counters.WrongSum, counters.OutOfReach, counters.Fell,
		counters.Disagree,
	}
	wrongPolls = []string{
		logs.PollSkip, logs.NonmonotonicPoll, logs.LostWrite, logs.Unseen, logs.Duplicate,
		logs.InconsistentOffsets,
	}
	// dirtyStates are what transactions show if they see or overwrite unfinished ones. Nodes can
	// avoid them without waiting for each other.
	dirtyStates = []string{
		isolation.DirtyWrite, isolation.AbortedRead, isolation.IntermediateRead,
		isolation.CircularFlow,
	}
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
	lostUpdates = slices.Concat(missedUpdates, dirtyStates, []string{sets.Forgotten})
	// divergence can follow if nodes have different states.
	divergence = slices.Concat(missedUpdates, []string{
		counters.Lost, counters.WrongSum, counters.Disagree, logs.LostCommit, logs.PollSkip,
		registers.NotLinearizable,
	})
)

// onAnomaly returns a rule for the anomalies of the given names. It looks at the strict check's
// example if there is one, because only that names the nodes and the operations involved.
func onAnomaly(explain func(*run, checker.Anomaly) explanation, names ...string) rule {
	return func(r *run, f report.Finding) explanation {
		if f.Anomaly == nil {
			return explanation{}
		}
		name := strings.TrimSuffix(f.Anomaly.Name, isolation.Process)
		if !slices.Contains(names, strings.TrimSuffix(name, isolation.Realtime)) {
			return explanation{}
		}
		if a := r.strictExample(f.Anomaly.Name); a.Name != "" {
			e := explain(r, a)
			e.example = &a
			return e
		}
		return explain(r, *f.Anomaly)
	}
}

// strictExample returns the strict check's first anomaly of a name, or the zero Anomaly.
func (r *run) strictExample(name string) checker.Anomaly {
	isNamed := func(a checker.Anomaly) bool { return a.Name == name }
	return find(r.result.Checked.Strict.Anomalies, isNamed)
}
