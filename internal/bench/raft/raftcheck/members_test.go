package raftcheck

import (
	"bytes"
	"strings"
	"testing"

	"maelraft/internal/bench/raft/raftmsg"
)

// commitAlone has n1 replicate an entry with a command, and commit it without any reply.
func commitAlone(command body) *script {
	s := started()
	s.askVote("n1", "n3", 1, empty)
	s.offer("n1", "n2", 1, position{1, 1}, 1, 1).body["entries"] = []body{{"term": 1, "op": command}}
	s.offer("n1", "n2", 1, position{2, 1}, 2)
	return s
}

func TestFindingSaysThatTheMembersMayHaveChanged(t *testing.T) {
	byMessage := commitAlone(write(position{2, 1}))
	byMessage.send("n2", "n1", body{"type": "leave"})
	unasked := started()
	unasked.offer("n1", "n2", 1, position{1, 1}, 2, 1)
	for _, c := range []struct {
		s        *script
		sign     string
		isStrong bool
	}{
		{commitAlone(write(position{2, 1})), "", false},
		{commitAlone(body{"drop": "n3"}), `the entry {"op":{"drop":"n3"}`, true},
		{commitAlone(body{"x": 7}), `the entry {"op":{"x":7}`, false},
		{byMessage, `the message {"type":"leave"}`, true},
		{unasked, "no candidate has asked n3", false},
	} {
		r := c.s.check(t)
		if len(r.Findings) != 1 {
			t.Fatalf("%s: %+v", c.sign, r.Findings)
		}
		_, sign, _ := strings.Cut(r.Findings[0].Text, "may be wrong if the members have changed")
		if (sign == "") != (c.sign == "") || !strings.Contains(sign, c.sign) || r.Members.IsStrong != c.isStrong {
			t.Errorf("%s: %s, %+v", c.sign, r.Findings[0].Text, r.Members)
		}
	}
}

func TestNamesSettleWhatAnEntryIs(t *testing.T) {
	s := commitAlone(body{"drop": "n3"})
	journal := s.journal()
	for names, findings := range map[string]int{"drop=config": 0, "drop=other": 1} {
		r, _ := Check(bytes.NewReader(journal), Cluster{Nodes: s.nodes, Names: raftmsg.ValidNames(names)})
		if len(r.Findings) != findings || findings > 0 && r.Members.Sign != "" || r.Names != names {
			t.Errorf("%s: %+v, %+v", names, r.Findings, r.Members)
		}
	}
}
