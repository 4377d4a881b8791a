package sim_test

import (
	"cmp"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/sim"
)

// The seeds of TestSwarm seldom or never reach the situations of this file. Each test fixes the
// size, the settings and the faults that lead to one, and fails if no run has got there.

type situation struct {
	voters, spare int
	settings      raft.Settings
	faults        sim.Faults
	// watch prepares a run, and returns a function that recognizes the situation by a message.
	watch func(*workload) func(raft.Message) bool
}

func (s situation) test(t *testing.T) {
	var reached atomic.Bool
	build := func(swarm sim.Swarm) *workload {
		swarm.Nodes, swarm.Spare, swarm.Every = s.voters, s.spare, 500*time.Millisecond
		swarm.Network.Latency = 10 * time.Millisecond
		w := assemble(swarm, s.settings, rand.New(rand.NewPCG(swarm.Seed, 1)))
		w.clients, w.pause = 2*len(w.IDs), 100*time.Millisecond
		isReached := s.watch(w)
		w.OnSend = func(m raft.Message) {
			if !reached.Load() && isReached(m) {
				reached.Store(true)
			}
		}
		return w
	}
	count := seedCount()
	if *seeds == 0 {
		count = max(4, count/5)
	}
	campaignOf(t, s.faults, everyFault&^s.faults, count, min(*span, 6*time.Second), build,
		(*workload).run)
	if !reached.Load() && count > 1 {
		t.Error("no run has reached the situation")
	}
}

// A follower with a stale tail gets the entries of another follower, which counts copies.
func TestSituationStaleTails(t *testing.T) {
	situation{
		voters: 5, settings: raft.Settings{NoThrift: true},
		faults: sim.Minority | sim.Leak | sim.Reorder,
		watch: func(w *workload) func(raft.Message) bool {
			return func(m raft.Message) bool {
				request, _ := m.Body.(core.AppendRequest)
				if len(request.Entries) == 0 || request.Entries[0].Request.Node == m.From {
					return false
				}
				to, from := w.Node(m.To).Status(), w.Node(m.From).View()
				return 0 < to.Last && to.Last <= from.Last && from.Log[to.Last-1].Term != to.LastTerm
			}
		},
	}.test(t)
}

// The chunks of a snapshot reach a follower again while it receives a later one.
func TestSituationTwoSnapshots(t *testing.T) {
	situation{
		voters: 3, faults: sim.Majority | sim.Reorder,
		settings: raft.Settings{SnapshotEntries: 4, TrailingBytes: 1, SnapshotBytes: 64, ChunkBytes: 32},
		watch:    delayChunks,
	}.test(t)
}

// delayChunks holds back all but the first chunk of a snapshot, while the faults last. They arrive
// when the follower has acknowledged a part of a later one.
func delayChunks(w *workload) func(raft.Message) bool {
	held, isReleased := map[raft.NodeID][]raft.Message{}, false
	heldIndex := func(id raft.NodeID) raft.Index {
		return held[id][0].Body.(raft.InstallSnapshot).Index
	}
	w.Loses = func(m raft.Message) bool {
		switch body := m.Body.(type) {
		case raft.InstallSnapshot:
			if !w.stopped && body.Offset > 0 && (held[m.To] == nil || heldIndex(m.To) == body.Index) {
				held[m.To] = append(held[m.To], m)
				return true
			}
		case raft.ChunkReply:
			if held[m.From] != nil && body.Index > heldIndex(m.From) {
				for _, late := range held[m.From] {
					w.After(0, func() { w.Deliver(late) })
				}
				held[m.From], isReleased = nil, true
			}
		}
		return false
	}
	return func(raft.Message) bool { return isReleased }
}

// Nodes read while their logs have an uncommitted change of the voters, and leaders change.
func TestSituationReadsDuringChanges(t *testing.T) {
	situation{
		voters: 3, spare: 2, faults: sim.Members | sim.Strandings | sim.Transfers | sim.Reorder,
		watch: func(w *workload) func(raft.Message) bool {
			return func(m raft.Message) bool {
				_, isRead := m.Body.(raft.ReadRequest)
				s := w.Node(m.From).Status()
				return isRead && len(s.Configuration.Outgoing) > 0 && s.Commit < s.Configuration.Index
			}
		},
	}.test(t)
}

// A node enters a new term in the middle of a batch, while leaders send entries before their syncs.
func TestSituationTwoTermsInABatch(t *testing.T) {
	situation{
		voters: 3, settings: raft.Settings{NoEarlyCommit: true},
		faults: sim.Busy | sim.Pauses | sim.Transfers | sim.SlowDisks,
		watch: func(w *workload) func(raft.Message) bool {
			return func(m raft.Message) bool { return m.Term < w.Node(m.From).Status().Term }
		},
	}.test(t)
}

// A node with pending requests restores the empty snapshot that makes it a witness.
func TestSituationNewWitness(t *testing.T) {
	situation{
		voters: 5, settings: raft.Settings{NoEarlyCommit: true}, faults: sim.Rejoins,
		watch: func(w *workload) func(raft.Message) bool {
			return func(m raft.Message) bool {
				snapshot, _ := m.Body.(raft.InstallSnapshot)
				return snapshot.Config.Witness(m.To) && w.Node(m.To).Status().Requests > 0
			}
		},
	}.test(t)
}

// A busy sole voter commits and compacts entries without a message, and without a pause between
// its batches. The checks must still see those entries.
func TestSituationBusySoleVoter(t *testing.T) {
	build := func(swarm sim.Swarm) *workload {
		swarm.Nodes, swarm.Spare = 1, 0
		settings := raft.Settings{SnapshotEntries: 2, TrailingBytes: 1}
		w := assemble(swarm, settings, rand.New(rand.NewPCG(swarm.Seed, 1)))
		for ms := range 1000 { // unlike clients, these writes do not wait for each other
			w.After(time.Duration(ms)*time.Millisecond, func() {
				w.ops++
				write := op{id: w.ops, key: -1, kind: "write"}
				w.Propose("n1", write, time.Second, func(sim.Outcome[result]) {})
			})
		}
		return w
	}
	count := cmp.Or(*seeds/10, 6)
	campaignOf(t, sim.Busy, everyFault&^sim.Busy, count, time.Second, build, (*workload).run)
}
