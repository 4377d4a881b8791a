package diagnosis

import (
	"strings"
	"testing"
)

// snapshot sends an InstallSnapshot, and does not deliver it.
func (s *raftScript) snapshot(from, to string, term int, end raftEntry) *raftPacket {
	return s.send(from, to, raftBody{
		"type": "install_snapshot", "term": term, "last_included_index": end.index,
		"last_included_term": end.term,
	})
}

func TestAdviceNamesSnapshotsOnlyIfThereMayBeOne(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name string
		want bool
		play func(*raftScript)
	}{
		{"a short log", false, func(*raftScript) {}},
		{"a snapshot", true, func(s *raftScript) { s.snapshot("n1", "n5", 1, entryOne) }},
		{"a long log", true, func(s *raftScript) { s.offer("n1", "n5", 1, raftEntry{9, 1}, 1) }},
	} {
		s := startedRaft()
		s.isVirtual = true
		c.play(s)
		s.restart("n2")
		s.campaign("n2", "n3", 2, noEntry)
		_, advice := s.explain(t)
		if advice == "" || strings.Contains(advice, causeTailDropped) != c.want {
			t.Errorf("%s: got %q", c.name, advice)
		}
	}
}

func TestAdviceNamesEachCauseThatFits(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, want string
		play       func(*raftScript)
	}{
		{"a conflicting entry stays", "conflicting entry", func(s *raftScript) {
			write := deposeWithWrite(s)
			s.agree(s.offer("n2", "n1", 2, entryOne, 2, 2))
			s.serve(write)
		}},
		{"the commit index falls", "lowers that index", func(s *raftScript) {
			s.agree(s.offer("n1", "n2", 1, entryOne, 1, 1))
			s.agree(s.offer("n1", "n2", 1, noEntry, 0))
			s.deliver(s.snapshot("n1", "n2", 1, entryOne))
			s.campaign("n2", "n3", 2, entryOne)
		}},
		{"a snapshot has a wrong index", "either may be wrong", func(s *raftScript) {
			deposeWithWrite(s)
			s.snapshot("n2", "n1", 2, raftEntry{1, 2})
		}},
		{"a snapshot answers the waiting clients", "", func(s *raftScript) {
			write := deposeWithWrite(s)
			s.agree(s.offer("n2", "n1", 2, entryOne, 2))
			s.deliver(s.snapshot("n2", "n1", 2, raftEntry{2, 2}))
			s.serve(write)
		}},
	} {
		s := startedRaft()
		c.play(s)
		_, advice := s.explain(t)
		if !strings.Contains(advice, c.want) || c.want == "" && advice != "" {
			t.Errorf("%s: got %q", c.name, advice)
		}
	}
}
