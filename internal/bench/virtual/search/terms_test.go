package search

import (
	"cmp"
	"strings"
	"testing"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// playCells plays the table of terms, until a cluster breaks a rule.
func playCells(t *testing.T, program virtual.Config) *virtual.Finding {
	t.Helper()
	skipIfShort(t)
	var numbers []int
	for i := range cells {
		numbers = append(numbers, 2+i)
	}
	config := Config{Program: program, Clusters: 1, Tables: true, NoRequests: true}
	_, f := playSearch(t, config, numbers...)
	return f
}

// deliveredCells returns the cell of each delivery. raft.py shows each change of its role and its
// term in a message.
func deliveredCells(c *virtual.Cluster) (all []cell) {
	terms, roles := map[string]int64{}, map[string]role{}
	for i, a := range c.Actions() {
		if m := c.Message(a.Message); m != nil {
			all = append(all, cell{m.Raft.Kind, roles[m.Dest], cmp.Compare(m.Raft.Term, terms[m.Dest])})
		}
		for _, m := range c.Messages() {
			if m.SentAt != i+1 {
				continue
			}
			switch {
			case m.Raft.Kind == raftmsg.RequestVote:
				roles[m.Src] = candidate
			case m.Raft.Kind == raftmsg.AppendEntries:
				roles[m.Src] = leader
			case m.Raft.Term > terms[m.Src], m.Raft.Success:
				roles[m.Src] = follower
			}
			terms[m.Src] = m.Raft.Term
		}
	}
	return all
}

func TestEachCellIsDelivered(t *testing.T) {
	skipIfShort(t)
	d, err := virtual.New(t.Context(), raft(t, ""))
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	for i, want := range cells {
		s, err := explore(d, Config{Seed: 1, Clusters: 1, Tables: true}, 2+i)
		if err != nil {
			t.Fatal(err)
		}
		if s.isUnreached {
			t.Errorf("%+v counts as not reached", want)
		}
		if got := deliveredCells(s.cluster); got[len(got)-1] != want {
			t.Errorf("want %+v as the last delivery, got %+v", want, got[len(got)-1])
		}
	}
}

const (
	readsVoteReply = `self.observe_term(reply["term"])
            if self.role == CANDIDATE`
	readsAppendReply = `nonlocal term
            self.observe_term(reply["term"])`
	grantsVote = `self.vote_for(body["candidate_id"])
            self.reset_election_timer()`
)

func TestCellsFindWrongReactions(t *testing.T) {
	for _, c := range []struct{ name, old, new, says string }{
		{"a candidate ignores a reply", readsVoteReply, "if self.role == CANDIDATE", "asked for votes"},
		{"a leader ignores a reply", readsAppendReply, "nonlocal term", "went on as the leader"},
		{"a vote does not restart the timer", grantsVote, `self.vote_for(body["candidate_id"])`, "voted"},
		{
			"a heartbeat does not restart it", "self.reset_election_timer()\n\n        prev_index",
			"prev_index", "the leader of its term",
		},
		{
			"a heartbeat's term is ignored", `self.observe_term(message["body"]["term"])`, "pass",
			"answered AppendEntries",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := playCells(t, raft(t, "", c.old, c.new))
			if f == nil || f.Rule != virtual.RuleReactions || !strings.Contains(f.Text, c.says) {
				t.Errorf("got %+v, want %q", f, c.says)
			}
		})
	}
}

func TestOnlyTheTablesEnforceReactions(t *testing.T) {
	skipIfShort(t)
	program := raft(t, "", readsVoteReply, "if self.role == CANDIDATE")
	config := Config{Program: program, Seed: 1, Clusters: 8, NoRequests: true, Tables: true}
	f := mustRun(t, config).Finding
	if f == nil || f.Cluster <= config.Clusters || f.Violation.Rule != virtual.RuleReactions {
		t.Errorf("got %+v", f)
	}
}

// resends makes a layer below Raft send each request again at every timer until it has a reply,
// with a new msg_id, and whatever has become of the node's role.
var resends = []string{
	"self.callbacks = {}", "self.open = {}; self.callbacks = {}",
	"self.send(dest, {**body, \"msg_id\": self.next_msg_id})",
	`self.open[self.next_msg_id] = (dest, body, callback)
        self.send(dest, {**body, "msg_id": self.next_msg_id})`,
	"if callback:", `self.open.pop(body["in_reply_to"], None)
        if callback:`,
	"if \"body\" in message:", `if "body" not in message:
                    for old in list(self.net.open)[-4:]:
                        self.net.rpc(*self.net.open.pop(old))
                else:`,
}

func TestCellsAcceptUnusualRafts(t *testing.T) {
	programs := map[string]virtual.Config{"resends": raft(t, "", resends...)}
	for _, name := range []string{
		"pre-vote", "sticky-leader", "one-way-messages", "polls", "repeated-requests",
		"peers-in-turn", "timers-first", "rejection-keeps-timer", "loyal-follower",
	} {
		programs[name] = planted(t, name)
	}
	for name, program := range programs {
		t.Run(name, func(t *testing.T) {
			if f := playCells(t, program); f != nil {
				t.Errorf("got %+v", f)
			}
		})
	}
}

// The script wakes only the candidate, so voters that wait for a timer often elect no leader.
func TestUnreachedCellsAreCounted(t *testing.T) {
	skipIfShort(t)
	program := planted(t, "batched-input")
	o := mustRun(t, Config{Program: program, Seed: 1, Clusters: 1, Tables: true, NoRequests: true})
	if o.Finding != nil || o.Unreached != 16 {
		t.Errorf("%d cells were not reached, and the finding is %+v", o.Unreached, o.Finding)
	}
}

func TestTableForSnapshotsIsUnreachedWithoutOne(t *testing.T) {
	d, err := virtual.New(t.Context(), raft(t, ""))
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	s, err := explore(d, Config{Seed: 1, Tables: true, Snapshots: true}, len(cells)+1)
	if err != nil || !s.isUnreached {
		t.Errorf("the cluster counts as reached; the error is %v", err)
	}
}
