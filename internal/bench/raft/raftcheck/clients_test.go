package raftcheck

import (
	"strings"
	"testing"
)

func TestAnEarlyReplyGetsItsTrueCause(t *testing.T) {
	for want, isReplicated := range map[string]bool{
		"n1, the leader of term 2, knew that a majority had it": true,
		"no leader knew of a majority":                          false,
	} {
		s, entry := newScript(3), position{1, 1}
		s.elect("n1", 1, empty, "n2")
		s.accept(s.offer("n1", "n2", 1, empty, 0))
		request := s.deliver(s.request("c1", "n1", write(entry)))
		s.offer("n1", "n2", 1, empty, 0, 1)
		s.elect("n1", 2, entry, "n2")
		if again := s.offer("n1", "n2", 2, empty, 0, 1); isReplicated {
			s.accept(again)
		}
		s.reply(request, "_ok", body{})
		if found := s.check(t).Findings; len(found) != 1 || !strings.Contains(found[0].Text, want) {
			t.Errorf("want %q, got %+v", want, found)
		}
	}
}
