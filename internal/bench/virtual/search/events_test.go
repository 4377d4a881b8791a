package search

import (
	"testing"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// exchanges builds a run in which leaders send requests to the follower n0.
type exchanges struct {
	actions  []virtual.Action
	messages []*virtual.Message
}

type fate int

const (
	lost fate = iota
	unanswered
	rejected
	accepted
)

func knownNumber(n int64) raftmsg.Number { return raftmsg.Number{N: n, Known: true} }

func (x *exchanges) send(m raftmsg.Message, f fate) *exchanges {
	m.From, m.To = []string{"n1", "n2"}[m.Term%2], "n0"
	x.actions = append(x.actions, virtual.Action{Do: virtual.Wake, Node: m.From})
	request := &virtual.Message{Raft: m, SentAt: len(x.actions)}
	x.messages = append(x.messages, request)
	if f == lost {
		return x
	}
	x.actions = append(x.actions, virtual.Action{Do: virtual.Deliver, Node: m.To})
	request.DeliveredAt = []int{len(x.actions)}
	if f != unanswered {
		reply := raftmsg.Message{
			Kind: m.Kind + 1, From: m.To, To: m.From, Term: m.Term,
			HasResult: true, Success: f == accepted, MatchIndex: m.LastLogIndex,
		}
		x.messages = append(x.messages, &virtual.Message{SentAt: len(x.actions), Raft: reply})
	}
	return x
}

// entry sends one entry of the leader's term.
func (x *exchanges) entry(term, index, commit int64, f fate) *exchanges {
	return x.send(raftmsg.Message{
		Kind: raftmsg.AppendEntries, Term: term, PrevLogIndex: knownNumber(index - 1),
		Entries: []raftmsg.Entry{{Term: knownNumber(term)}}, LeaderCommit: knownNumber(commit),
	}, f)
}

func (x *exchanges) snapshot(index int64, f fate) *exchanges {
	return x.send(raftmsg.Message{
		Kind: raftmsg.InstallSnapshot, Term: 1,
		LastLogIndex: knownNumber(index), LastLogTerm: knownNumber(1),
	}, f)
}

func (x *exchanges) restart() *exchanges {
	x.actions = append(x.actions, virtual.Action{Do: virtual.Restart, Node: "n0"})
	return x
}

func TestRestoreNeedsASnapshotThatHasSurvived(t *testing.T) {
	installed := func() *exchanges { return new(exchanges).snapshot(9, accepted) }
	for name, c := range map[string]struct {
		run  *exchanges
		want int
	}{
		"restored": {
			installed().restart().entry(1, 10, 9, accepted).entry(1, 11, 9, accepted), 1,
		},
		"no restart": {installed().entry(1, 10, 9, accepted), 0},
		"no snapshot": {
			new(exchanges).entry(1, 1, 0, accepted).restart().entry(1, 2, 0, accepted), 0,
		},
		"lost":       {installed().restart().entry(1, 10, 9, rejected), 0},
		"sent again": {installed().restart().snapshot(9, accepted).entry(1, 10, 9, accepted), 0},
		"sent as entries": {
			installed().restart().entry(2, 9, 9, accepted).entry(2, 10, 9, accepted), 0,
		},
	} {
		if got := countEvents(c.run.actions, c.run.messages).Restores; got != c.want {
			t.Errorf("%s: got %d restores, want %d", name, got, c.want)
		}
	}
}

func TestEventsCountOnlyWhatTheMessagesShow(t *testing.T) {
	start := func() *exchanges { return new(exchanges).entry(1, 1, 0, accepted) }
	for name, c := range map[string]struct {
		run  *exchanges
		want Events
	}{
		"nothing": {new(exchanges), Events{}},
		"commits": {start().entry(1, 2, 2, lost), Events{Elections: 1, Commits: 2}},
		"a dummy entry": {
			new(exchanges).entry(1, 2, 0, lost).entry(1, 3, 2, lost),
			Events{Elections: 1, Commits: 1},
		},
		"a duplicate": {start().entry(1, 1, 0, accepted), Events{Elections: 1}},
		"a conflict": {
			start().entry(1, 2, 0, accepted).entry(2, 1, 0, accepted).entry(2, 2, 0, accepted),
			Events{Elections: 2, Truncations: 1},
		},
		"a refused one": {start().entry(2, 1, 0, rejected), Events{Elections: 2}},
		"snapshot, twice": {
			start().snapshot(5, accepted).snapshot(5, accepted),
			Events{Elections: 1, Snapshots: 1},
		},
		"shown later": {
			start().snapshot(5, unanswered).entry(1, 6, 0, accepted),
			Events{Elections: 1, Snapshots: 1},
		},
		"never shown": {
			start().snapshot(5, unanswered).entry(1, 6, 0, rejected),
			Events{Elections: 1},
		},
		"a lost snapshot": {
			start().snapshot(5, lost).entry(1, 6, 0, accepted),
			Events{Elections: 1},
		},
		"a useless one": {
			start().entry(1, 2, 0, unanswered).snapshot(2, accepted),
			Events{Elections: 1},
		},
		"overtaken by logs": {
			start().snapshot(2, unanswered).entry(1, 2, 0, accepted).entry(1, 3, 0, accepted),
			Events{Elections: 1},
		},
	} {
		got := countEvents(c.run.actions, c.run.messages)
		if got.SentSnapshots = false; got != c.want {
			t.Errorf("%s: got %s, want %s", name, got.List(), c.want.List())
		}
	}
}
