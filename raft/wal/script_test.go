package wal_test

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
	"maelraft/raft/wal"
)

type update = raft.Update

func hard(term raft.Term, vote raft.NodeID) *raft.HardState {
	return &raft.HardState{Term: term, VotedFor: vote}
}

// members returns a configuration that no other index or term has, with something in every list.
func members(index raft.Index, term raft.Term) *raft.Configuration {
	return &raft.Configuration{
		Index: index, Voters: []raft.NodeID{"n1", "n2", "n3"}, Outgoing: []raft.NodeID{"n1", "n2"},
		Learners: []raft.NodeID{raft.NodeID(fmt.Sprintf("n%d.%d", index, term))}, Witnesses: []raft.NodeID{"n2"},
	}
}

// entries returns entries of a term from one index to another: no-ops, configurations and commands.
func entries(term raft.Term, from, to raft.Index) []raft.Entry {
	var list []raft.Entry
	for i := from; i <= to; i++ {
		e := raft.Entry{Index: i, Term: term}
		switch {
		case i%4 == 3:
			e.Config = members(i, term)
		case i != from: // the first is a no-op
			e.Request, e.Command = core.RequestID{Node: "n2", Seq: uint64(i)}, fmt.Appendf(nil, "command %d of term %d", i, term)
		}
		list = append(list, e)
	}
	return list
}

func snapshot(index raft.Index, term raft.Term) *raft.Snapshot {
	return &raft.Snapshot{Index: index, Term: term, Config: *members(index-1, term), State: fmt.Appendf(nil, "state at %d", index)}
}

// script is a workload that covers every kind of update. Each batch ends with one sync.
var script = [][]update{
	{{Lives: 1, LeaseFree: new(true)}},
	{{HardState: hard(1, "n1")}},
	{{Entries: entries(1, 1, 3)}},
	{{Entries: entries(1, 4, 4), Commit: 2}, {Entries: entries(1, 5, 6)}},
	{{HardState: hard(2, "n2"), Entries: entries(2, 4, 5)}}, // replaces 4 to 6
	{{Commit: 3}},
	{{Snapshot: snapshot(3, 1)}}, // keeps 4 and 5
	{{Entries: entries(2, 6, 9)}, {HardState: hard(3, ""), Snapshot: snapshot(8, 2)}},    // keeps 9
	{{Entries: entries(3, 10, 11), LeaseFree: new(false)}},                               //
	{{HardState: hard(4, "n3"), Snapshot: snapshot(20, 3), Entries: entries(4, 21, 22)}}, // replaces the whole log
	{{Entries: entries(4, 22, 25), Lives: 2, LeaseFree: new(true), Commit: 21}},
	{{HardState: hard(5, "n1")}},
}

// elections continues the script with many failed elections, and the writes of occasional leaders.
var elections = [][]update{
	{{HardState: hard(6, "n2")}},
	{{HardState: hard(7, "n1")}},
	{{HardState: hard(8, "")}},
	{{HardState: hard(8, "n3"), Entries: entries(8, 24, 27)}},
	{{HardState: hard(9, "n1")}},
	{{HardState: hard(10, "n1")}},
	{{HardState: hard(11, "n1")}},
	{{Entries: entries(11, 26, 28)}, {Entries: entries(11, 29, 29)}},
	{{HardState: hard(12, "n1")}},
	{{HardState: hard(13, "n2"), Entries: entries(13, 28, 31)}}, // replaces 28 and 29
	{{HardState: hard(14, "n3")}},
	{{HardState: hard(15, "")}, {HardState: hard(15, "n2")}},
	{{Entries: entries(15, 31, 31)}}, // replaces one configuration with another
	{{HardState: hard(16, "n1")}},
	{{HardState: hard(17, "n1")}},
	{{HardState: hard(18, "n1")}},
	{{Snapshot: snapshot(30, 13), Entries: entries(18, 32, 34)}}, // keeps 31
	{{HardState: hard(19, "n2")}},
	{{HardState: hard(20, "n3")}},
	{{HardState: hard(21, "n1")}},
	{{Entries: entries(21, 34, 36)}},
}

// model returns the stored state before the script, and after each of its updates.
func model() []raft.Saved { return modelOf(script) }

func modelOf(script [][]update) []raft.Saved {
	var m driver.MemoryStorage
	states := []raft.Saved{{}}
	for _, batch := range script {
		for _, c := range batch {
			_ = m.Write(c)
			saved, _ := m.Load()
			saved.Entries = slices.Clone(saved.Entries)
			states = append(states, saved)
		}
	}
	return states
}

// runScript runs the script until the first error. It returns how many updates were started, and
// how many of them were synced.
func runScript(s *wal.Storage) (begun, acknowledged int, err error) {
	return runBatches(s, script, unstaged)
}

// unstaged is the value of ahead that disables staging.
const unstaged = -1

// stage stages the snapshot of the batch that is ahead batches later, if it has one. Staging is
// optional, so errors are ignored.
func stage(s *wal.Storage, script [][]update, batch, ahead int) {
	if at := batch + ahead; ahead != unstaged && at < len(script) {
		for _, c := range script[at] {
			if c.Snapshot != nil {
				_ = s.Stage(*c.Snapshot)
			}
		}
	}
}

// runBatches runs any script, and stages each snapshot ahead batches early.
func runBatches(s *wal.Storage, script [][]update, ahead int) (begun, acknowledged int, err error) {
	for i, batch := range script {
		stage(s, script, i, ahead)
		for _, c := range batch {
			begun++
			if err := s.Write(c); err != nil {
				return begun, acknowledged, err
			}
		}
		if err := s.Sync(); err != nil {
			return begun, acknowledged, err
		}
		acknowledged = begun
	}
	return begun, acknowledged, nil
}

func same(a, b raft.Saved) bool {
	return a.HardState == b.HardState && a.Lives == b.Lives && a.LeaseFree == b.LeaseFree &&
		a.Commit == b.Commit && simfs.SameLog(a, b)
}

// legal reports whether got is one of the model's states in [from, to]. Its term, vote and
// run may come from a later state than its log.
func legal(states []raft.Saved, from, to int, got raft.Saved) bool {
	for i := from; i <= to; i++ {
		if !simfs.SameLog(states[i], got) || states[i].Commit != got.Commit {
			continue
		}
		if got.LeaseFree && !states[i].LeaseFree { // false is always safe
			continue
		}
		for j := i; j <= to; j++ {
			if states[j].HardState == got.HardState && states[j].Lives == got.Lives {
				return true
			}
		}
	}
	return false
}

// whole returns the files that the complete script leaves in a directory.
func whole(t testing.TB) map[string][]byte {
	t.Helper()
	fs := simfs.New(nil)
	s, _, err := open(fs, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := runScript(s); err != nil {
		t.Fatal(err)
	}
	_ = fs.SyncDir() // so that only the last generation is left
	return fs.Left()[0]
}

// must ends the test if a step has failed.
func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}

// wantDurable checks that every power cut leaves these contents.
func wantDurable(t *testing.T, fs *simfs.FS, want raft.Saved) {
	t.Helper()
	for _, image := range fs.Left() {
		if _, got, err := open(simfs.New(image), io.Discard); err != nil || !same(got, want) {
			t.Fatalf("want %+v\nread %+v, %v", want, got, err)
		}
	}
}

// failOnce makes the next step of each given kind fail. A write stores five bytes.
func failOnce(fs *simfs.FS, faults map[simfs.Op]error) {
	fs.Fault = func(op simfs.Op) (int, error) {
		defer delete(faults, op)
		return 5, faults[op]
	}
}

// recordSteps returns a list to which the directory's further steps are added.
func recordSteps(fs *simfs.FS) *[]simfs.Op {
	var steps []simfs.Op
	fs.Fault = func(op simfs.Op) (int, error) {
		steps = append(steps, op)
		return 0, nil
	}
	return &steps
}
