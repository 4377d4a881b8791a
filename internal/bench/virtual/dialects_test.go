package virtual

import (
	"strings"
	"testing"

	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/raft/raftmsg"
)

func TestClusterReadsWithTheNames(t *testing.T) {
	names := raftmsg.ValidNames("ballot=request_vote,epoch=term,ping=other")
	c := newCluster(&Driver{config: Config{Names: names}}, 1, []string{"n0", "n1"})
	ballot := c.post(Name{Src: "n0", Dest: "n1"}, []byte(`{"type":"ballot","epoch":1}`))
	ping := c.post(Name{Src: "n0", Dest: "n1"}, []byte(`{"type":"ping"}`))
	s := settler{view: newView(c)}
	if ballot.Raft.Kind != raftmsg.RequestVote || s.isUnknown(ping) || c.Check().Raft.Messages != 1 {
		t.Errorf("got %+v, %+v", ballot.Raft, c.Check().Raft)
	}
}

func TestStallAfterASignOfOtherMembers(t *testing.T) {
	c := &Cluster{calm: &calmRun{stall: &Finding{Rule: RuleNoLeader}}}
	var strong, weak Result
	strong.Raft.Members = raftcheck.Suspicion{Sign: "a sign", IsStrong: true}
	if c.checkCalm(&strong); len(strong.Findings) > 0 || len(strong.Undecided) != 1 {
		t.Errorf("a stall is claimed, or the run is valid: %+v", strong)
	}
	weak.Raft.Members.Sign = "a sign"
	c.checkCalm(&weak)
	if f := weak.First(); f == nil || !strings.Contains(strings.Join(f.Proof, ""), "a sign") {
		t.Errorf("the stall does not show the sign: %+v", f)
	}
}
