package diagnosis

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/registers"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/summary"
)

// This file explains data that is missing after a power cut or a wipe.

const (
	adviceRecover = "The node must start from any files that a power cut can leave. Sync a file " +
		"before you rename it or depend on it. At the start, truncate a log after its last " +
		"complete record."
	adviceWipe = "The wipe destroyed all that its nodes had stored, so this is no fault of their " +
		"storage. Only copies at other nodes survive a wipe, and a node that starts empty must " +
		"get them back before it serves or votes."
)

// blameDisk returns the last wipe among some kills, or else the power cut that has lost what an
// operation had, with its advice. It returns the zero explanation if there is neither.
func (r *run) blameDisk(kills []history.Moment, had *history.Op) explanation {
	for _, kill := range slices.Backward(kills) {
		if r.KillAt(kill).Fault == faultplan.Wipe {
			return explanation{kill: &kill, advice: adviceWipe}
		}
	}
	var lossy []cut
	for _, node := range r.Nodes {
		isAmongKills := func(c cut) bool { return slices.Contains(kills, c.Moment) }
		lossy = append(lossy, where(r.lossyCuts(node), isAmongKills)...)
	}
	if len(lossy) == 0 {
		return explanation{}
	}
	slices.SortStableFunc(lossy, func(a, b cut) int { return a.Index - b.Index })
	toFront(lossy, func(c cut) bool { return c.node == had.Node })
	// A cut that was over before the reply cannot have lost what the operation had.
	active := r.FaultsWithin(had.Returned.Index, math.MaxInt)
	toFront(lossy, func(c cut) bool {
		return slices.ContainsFunc(active, func(f history.Fault) bool { return f.From == c.Moment })
	})
	c := lossy[0]
	return explanation{kill: &c.Moment, advice: c.explainLostData(), loss: c.describe()}
}

// cut is a power cut of one node.
type cut struct {
	history.Moment
	figures.Losses
	node string
}

// describe says what the cut has done.
func (c cut) describe() string {
	return summary.DescribeLosses(c.Losses, "The power cut at "+seconds(c.Time), "It")
}

// remedy names the syncs that would have prevented the cut's losses.
func (c cut) remedy() string {
	switch {
	case len(c.Renames) == 0:
		return "sync the file (fsync)"
	case len(c.Lost) == 0:
		return "sync the directory (fsync) after the rename"
	}
	return "sync the file (fsync), and after a rename also its directory"
}

func (c cut) explainLostData() string {
	return c.describe() + " If that held this data, " + c.remedy() + ", and only then reply or " +
		"send a message that depends on it. If not, check that the node never overwrites, " +
		"truncates or deletes its only synced copy, and that it loads all data at the start, " +
		"even after a torn record."
}

func (c cut) explainEarlyMessage() string {
	return c.describe() + " If that held the node's state, the message left too early: " +
		c.remedy() + ", and only then send the message."
}

// cuts returns the power cuts of a node.
func (r *run) cuts(node string) (all []cut) {
	moments := where(r.Kills(node), func(m history.Moment) bool {
		return r.KillAt(m).Fault == faultplan.PowerCut
	})
	for i, losses := range r.result.Faults.Disks.Cuts[node] {
		if i < len(moments) {
			all = append(all, cut{moments[i], losses, node})
		}
	}
	return all
}

// lossyCuts returns the power cuts in which a node has lost unsynced data.
func (r *run) lossyCuts(node string) []cut { return where(r.cuts(node), cut.HasLoss) }

// sentTooEarly names the message whose promise a node has forgotten in a power cut. remedy is for a
// cut that has lost nothing. The result is "" if there is no such cut or no remedy.
func (r *run) sentTooEarly(f result.RaftFinding, remedy string) string {
	between := where(r.cuts(first(f.Nodes)), func(c cut) bool {
		return f.Promise.Text != "" && f.Promise.At <= c.Time && c.Time <= f.At
	})
	if lossy := where(between, cut.HasLoss); len(lossy) > 0 {
		return f.Promise.Text + ". " + lossy[0].explainEarlyMessage()
	}
	if len(between) == 0 || remedy == "" {
		return ""
	}
	return f.Promise.Text + ", before a power cut. " + remedy
}

// failedRecovery finds a node that has crashed while it loaded what a power cut had left.
func failedRecovery(r *run, f result.Finding) explanation {
	var crash *process.CrashError
	if f.Subject.Kind != subject.Failure || !errors.As(r.failure, &crash) {
		return explanation{}
	}
	kill := last(r.Kills(crash.Node))
	hasRecovered := slices.ContainsFunc(r.Ops, func(op *history.Op) bool {
		return op.Node == crash.Node && op.Invoked.Index > kill.Index && op.Served()
	})
	lossy := r.lossyCuts(crash.Node)
	if hasRecovered || len(lossy) == 0 {
		return explanation{}
	}
	// A node may get past a torn record, and fail only when it has appended to it.
	latest, torn := last(lossy), last(where(lossy, cut.hasTorn))
	advice := latest.describe()
	if torn.hasTorn() && !latest.hasTorn() {
		advice += printable.Sprintf(" The one at %s had torn %s.", seconds(torn.Time), torn.Torn[0])
	}
	return explanation{advice: advice + " " + adviceRecover, atAnySpeed: true}
}

func (c cut) hasTorn() bool { return len(c.Torn) > 0 }

// lostWithDisk finds a fault of a disk between the operations of an anomaly.
func lostWithDisk(r *run, a checker.Anomaly) explanation {
	if r.failedBeforeKills() {
		return explanation{}
	}
	from, to, _ := periodOf(r.History, result.Finding{Anomaly: &a, Wrong: a.Ops})
	var kills []history.Moment
	for _, kill := range r.AllKills() {
		if from < kill.Index && kill.Index < to {
			kills = append(kills, kill.Moment)
		}
	}
	if len(kills) == 0 {
		return explanation{}
	}
	return r.blameDisk(kills, r.lastWitness(a, last(kills)))
}

// lastWitness returns the last operation before a kill that is known to have had the data which an
// anomaly misses, or else the anomaly's earliest operation.
func (r *run) lastWitness(a checker.Anomaly, kill history.Moment) *history.Op {
	earliest := history.ByReturn(a.Ops)[0]
	witnesses := history.ByReturn(a.Offenders())[:1]
	if a.Name == registers.NotLinearizable {
		witnesses = a.Ops
	} else if slices.Contains(missingAtEnd, a.Name) {
		written, _ := dataOf(earliest)
		witnesses = where(r.Ops, func(op *history.Op) bool {
			_, read := dataOf(op)
			return every(written, func(d datum) bool { return slices.Contains(read, d) })
		})
	}
	precedesKill := func(op *history.Op) bool {
		return succeeded(op) && op.Invoked.Index < kill.Index
	}
	return cmp.Or(last(history.ByReturn(where(witnesses, precedesKill))), earliest)
}
