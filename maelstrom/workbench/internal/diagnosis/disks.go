package diagnosis

import (
	"cmp"
	"errors"
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/faultplan"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/process"
	"maelraft/maelstrom/workbench/report"
)

// This file explains data that is missing after a power cut or a wipe.

const (
	adviceSync = "The power cut lost bytes that were not synced. If they held this data, sync it " +
		"(fsync) before you reply or send a message that depends on it. If not, check that you " +
		"store the data, and load it at the start."
	adviceRecover = "The node must start from any files that a power cut can leave. Sync a new " +
		"file before you rename it or depend on it, and ignore an incomplete last record."
	adviceWipe = "The wipe destroyed all that its nodes had stored, so this is no fault of their " +
		"storage. Only copies at other nodes survive a wipe, and a node that starts empty must " +
		"get them back before it serves or votes."
)

// blameDisk returns the last wipe among some kills, or else the first power cut that has lost
// unsynced data, with its advice. It returns the zero explanation if there is neither.
func (r *run) blameDisk(kills []history.Moment) explanation {
	for _, kill := range slices.Backward(kills) {
		if r.KillAt(kill).Fault == faultplan.Wipe {
			return explanation{kill: &kill, advice: adviceWipe}
		}
	}
	var lossy []history.Moment
	for _, node := range r.Nodes {
		lossy = append(lossy, r.lossyCuts(node)...)
	}
	byIndex := func(a, b history.Moment) int { return cmp.Compare(a.Index, b.Index) }
	slices.SortFunc(lossy, byIndex)
	for _, kill := range kills {
		if _, hasLost := slices.BinarySearchFunc(lossy, kill, byIndex); hasLost {
			return explanation{kill: &kill, advice: adviceSync}
		}
	}
	return explanation{}
}

// lossyCuts returns the power cuts in which a node has lost unsynced data.
func (r *run) lossyCuts(node string) (lossy []history.Moment) {
	cuts := where(r.Kills(node), func(m history.Moment) bool {
		return r.KillAt(m).Fault == faultplan.PowerCut
	})
	for i, hasLost := range r.result.Faults.Disks.HasLost[node] {
		if hasLost && i < len(cuts) {
			lossy = append(lossy, cuts[i])
		}
	}
	return lossy
}

// failedRecovery finds a node that has crashed while it loaded what a power cut had left.
func failedRecovery(r *run, f report.Finding) explanation {
	var crash *process.CrashError
	if f.Subject.Kind != subject.Failure || !errors.As(r.failure, &crash) {
		return explanation{}
	}
	kill := last(r.Kills(crash.Node))
	hasRecovered := slices.ContainsFunc(r.Ops, func(op *history.Op) bool {
		return op.Node == crash.Node && op.Invoked.Index > kill.Index && op.Served()
	})
	if hasRecovered || !slices.Contains(r.lossyCuts(crash.Node), kill) {
		return explanation{}
	}
	return explanation{advice: adviceRecover, atAnySpeed: true}
}

// lostWithDisk finds a fault of a disk between the operations of an anomaly.
func lostWithDisk(r *run, a checker.Anomaly) explanation {
	if r.failedBeforeKills() {
		return explanation{}
	}
	kills, _ := killsOf(r.History, a)
	return r.blameDisk(kills)
}
