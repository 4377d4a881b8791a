package diagnosis

import (
	"math"
	"time"

	"maelraft/internal/bench/raft/raftmsg"
)

// beginning precedes all messages. Those that are sent before the last init_ok have negative times.
const beginning time.Duration = math.MinInt64

// raftMessage is a message between nodes with its meaning in Raft.
type raftMessage struct {
	*message
	raft raftmsg.Message
}

// raftMessages is a list in the order of sending.
type raftMessages []*raftMessage

// ofRaft returns the messages of Raft. It decodes them on its first call.
func (t *traffic) ofRaft() raftMessages {
	if t.raft != nil {
		return t.raft
	}
	reader := raftmsg.Reader{Names: t.names}
	for _, m := range t.betweenNodes() {
		decoded, ok := reader.Read(m.Src, m.Dest, []byte(m.Body))
		if isRelayed := decoded.From != m.Src || decoded.To != m.Dest; ok && !isRelayed {
			t.raft = append(t.raft, &raftMessage{m, decoded})
		}
	}
	return t.raft
}

func (all raftMessages) of(kind raftmsg.Kind) raftMessages {
	return where(all, func(m *raftMessage) bool { return m.raft.Kind == kind })
}

func (all raftMessages) from(node string) raftMessages {
	return where(all, func(m *raftMessage) bool { return m.Src == node })
}

func (all raftMessages) inTerm(term int64) raftMessages {
	return where(all, func(m *raftMessage) bool { return m.raft.Term == term })
}

// sent returns the messages that were sent in a period.
func (all raftMessages) sent(from, to time.Duration) raftMessages {
	return where(all, func(m *raftMessage) bool { return from <= m.Sent && m.Sent <= to })
}

// received returns the messages that were delivered to a node in a period.
func (all raftMessages) received(node string, from, to time.Duration) raftMessages {
	return where(all, func(m *raftMessage) bool {
		return m.Dest == node && m.delivered() && from <= m.End && m.End <= to
	})
}

// agreeing returns the granted votes and the successful replies to AppendEntries.
func (all raftMessages) agreeing() raftMessages {
	return where(all, func(m *raftMessage) bool { return m.raft.Granted || m.raft.Success })
}

// withEntries returns the AppendEntries that are not heartbeats.
func (all raftMessages) withEntries() raftMessages {
	return where(all, func(m *raftMessage) bool { return len(m.raft.Entries) > 0 || m.raft.Opaque })
}

// senders returns the number of different senders.
func (all raftMessages) senders() int {
	return len(namesOf(all, func(m *raftMessage) string { return m.Src }))
}

// receivers returns the number of different destinations.
func (all raftMessages) receivers() int {
	return len(namesOf(all, func(m *raftMessage) string { return m.Dest }))
}

// isMajority reports whether a node and so many others are a majority.
func (t *traffic) isMajority(others int) bool { return 2*(others+1) > len(t.nodes) }
