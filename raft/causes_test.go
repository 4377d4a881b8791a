package raft

import (
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"time"

	"maelraft/raft/core"
)

// TestLoggedCausesAreTrue in package sim checks the causes under random faults.

var roleAndCause = regexp.MustCompile(`msg=(follower|candidate|leader) .* cause="(.*)"`)

// lastCause returns the role and the cause in the last line about a role.
func lastCause(log string) string {
	lines := roleAndCause.FindAllStringSubmatch(log, -1)
	return lines[len(lines)-1][1] + ": " + lines[len(lines)-1][2]
}

func TestCauseOfEachRole(t *testing.T) {
	const three = "n1 n2 n3"
	timeOut := func(s *solo) { s.wait(time.Second); s.grantPreVotes() }
	started := func(t *testing.T, config string, settings Settings) *solo {
		return newSolo(t, "n2", config, settings)
	}
	for _, c := range []struct {
		node func(*testing.T, string, Settings) *solo
		do   func(*solo)
		want string
	}{
		{started, func(*solo) {}, "follower: start of the node"},
		{started, timeOut, "candidate: no leader known for 1000 ms since the start"},
		{soloFollower, func(*solo) {}, "follower: heartbeat from the leader n1"},
		{soloFollower, func(s *solo) {
			s.wait(delay)
			s.receive("n1", s.commitAll())
			s.wait(delay)
			s.receiveIn(1, "n3", core.AppendRequest{}) // neither of these is a heartbeat
			s.receive("n1", PreVoteReply{})
			timeOut(s)
		}, "candidate: no heartbeat from the leader n1 for 1005 ms"},
		{
			soloFollower, func(s *solo) { timeOut(s); timeOut(s) },
			"candidate: no leader known for 1000 ms in term 3",
		},
		{
			soloFollower, func(s *solo) { s.node.Lost(s.now, "n1"); s.grantPreVotes() },
			"candidate: the leader n1 seems to have exited",
		},
		{soloFollower, func(s *solo) {
			s.node.Lost(s.now, "n1")
			s.receive("n1", s.commitAll()) // the report was false
			timeOut(s)
		}, "candidate: no heartbeat from the leader n1 for 1000 ms"},
		{
			soloFollower, func(s *solo) { s.receive("n1", TimeoutNow{}) },
			"candidate: leadership transfer from n1",
		},
		{
			soloFollower, func(s *solo) { s.receive("n1", TimeoutNow{LostQuorum: true}) },
			"candidate: the leader n1 has stepped down for lack of a majority",
		},
		{soloLeader, func(*solo) {}, "leader: votes from a majority"},
		{
			soloLeader, func(s *solo) { s.receiveIn(3, "n3", core.StaleReply{}) },
			"follower: higher term from n3",
		},
		{soloLeader, func(s *solo) {
			m := s.message("n3", core.VoteRequest{LastIndex: 2, LastTerm: 2})
			m.Term, m.Wanted = 3, true
			s.deliver(m)
		}, "follower: higher term from n3, the target of a leadership transfer"},
		{soloFollower, func(s *solo) {
			m := s.message("n3", core.VoteRequest{LastIndex: 2, LastTerm: 2})
			m.Term, m.Wanted, m.LostQuorum = 3, true, true
			s.deliver(m)
		}, "follower: higher term from n3, the successor of a leader without a majority"},
		{
			soloLeader, func(s *solo) { s.wait(time.Second) },
			"follower: no reply from a majority for 1000 ms",
		},
		{soloLeader, func(s *solo) {
			s.now += time.Second
			late := s.message("n2", PreVoteReply{}) // its round trip raises the timeouts
			late.Stamp = Stamp{SentAt: 1, Echo: 1}
			s.step(late)
			s.wait(0)
		}, "follower: no reply from a majority for 1000 ms"},
		{soloLeader, func(s *solo) {
			s.change(Lead, "n3")
			s.flush()
			s.now += soloTimeout
			s.acknowledge("n2")
		}, "follower: leadership transfer to n3 did not finish"},
		{soloLeader, func(s *solo) {
			s.change(Remove, "n1")
			for range 10 {
				s.wait(delay)
				for _, id := range []NodeID{"n2", "n3"} { // neither can take over
					m := s.message(id, core.AppendReply{Success: true, Match: s.node.Status().Last})
					m.Retiring = true
					s.deliver(m)
				}
			}
			s.wait(soloTimeout / 2)
		}, "follower: removal of this node from the voters"},
	} {
		var log strings.Builder
		c.do(c.node(t, three, Settings{Log: slog.New(slog.NewTextHandler(&log, nil))}))
		if got := lastCause(log.String()); got != c.want {
			t.Errorf("got %q, want %q, in\n%s", got, c.want, &log)
		}
	}
}

func TestSlowLeaderAsACause(t *testing.T) {
	var log strings.Builder
	c := newCluster(t, 3, 3, Settings{Log: slog.New(slog.NewTextHandler(&log, nil))})
	c.slowDownLeader()
	c.awaitSuccessor(4*time.Second, func() {})
	if want := `cause="the leader n1 is slow"`; !strings.Contains(log.String(), want) {
		t.Errorf("want %s in\n%s", want, &log)
	}
}
