package virtual

import (
	"bytes"
	"fmt"
	"slices"

	"maelraft/internal/bench/cluster/protocol"
)

// This file describes a stall: the symptom, and the figures that point to its cause.

// judge returns the stall that has ended the phase, or else why the bench cannot call it one.
func (s *settler) judge(leader *tenure, bound int64) (*Finding, CalmResult) {
	wait := fmt.Sprintf("For %d election timeouts (%s)", bound, seconds(bound*s.Timeout))
	var f Finding
	switch {
	case len(s.leaders) >= maxLeaders:
		f = s.noSteadyLeader()
	case leader == nil:
		f = s.noLeader(wait)
	case leader.isEstablished && !s.client.isDone():
		f = s.noService(wait, leader.reign)
	default:
		f = s.noCatchUp(wait, leader.reign)
	}
	restsOnMessages := f.Rule == RuleNoLeader || f.Rule == RuleNoCatchUp
	if i := slices.IndexFunc(s.recent(), s.isUnknown); i >= 0 && restsOnMessages {
		m := s.recent()[i]
		return nil, seemsToStall("the bench cannot read a message",
			fmt.Sprintf("from %s to %s: %s", m.Src, m.Dest, protocol.Excerpt(m.Body)))
	}
	if line := s.describeError(); line != "" {
		f.Proof, f.Advice = append(f.Proof, line), "" // the error is a likelier cause
	}
	if s.net.allLoops > 0 {
		f.Proof = append(f.Proof, fmt.Sprintf("The nodes answer each other in a loop, which the "+
			"bench breaks off %s by dropping the messages in flight.", times(s.net.allLoops)))
	}
	f.After = s.from
	return &f, CalmResult{}
}

// describeError shows the last error with which a node has answered a message of Raft in the phase,
// or returns "".
func (s *settler) describeError() string {
	for _, m := range slices.Backward(s.cluster.messages) {
		if m.SentAt <= s.from {
			break
		}
		asked := s.cluster.inputOf(m)
		if m.Type == "error" && asked != nil && asked.Raft.Kind != 0 && asked.Src == m.Dest {
			return fmt.Sprintf("%s answers %v with an error: %s",
				m.Src, asked.Raft.Kind, protocol.Excerpt(m.Body))
		}
	}
	return ""
}

// seemsToStall returns the result of a stall that the bench may have misread. A search adds up the
// clusters that have the same reason, so what differs between them belongs in the example.
func seemsToStall(reason, example string) CalmResult {
	reason = "the nodes seem to stall, but " + reason
	return CalmResult{Skipped: reason + " (" + example + ")", Reason: reason, Inconclusive: true}
}

// recent returns the messages of the calm phase since its last progress.
func (s *settler) recent() []*Message {
	all := s.cluster.messages
	i := slices.IndexFunc(all, func(m *Message) bool {
		return m.SentAt > s.from && m.Time >= s.progressAt
	})
	if i < 0 {
		return nil
	}
	return all[i:]
}

// isUnknown reports whether a message between nodes is neither Raft's, nor a client's request that
// a node has forwarded, nor the reply to one.
func (s *settler) isUnknown(m *Message) bool {
	clients := s.cluster.clients
	isReply := slices.Contains([]string{"read_ok", "write_ok", "cas_ok", "error"}, m.Type)
	return m.Raft.Kind == 0 && !clients[m.Src] && !clients[m.Dest] && !isReply &&
		!bytes.Contains(m.Body, []byte(`"key"`)) && !s.cluster.reader.IsUnrelated(m.Body)
}

func times(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprint(n, " times")
}

// seconds formats a duration in microseconds.
func seconds(d int64) string {
	if d >= 10e6 {
		return fmt.Sprintf("%.0f s", float64(d)/1e6)
	}
	return fmt.Sprintf("%.2f s", float64(d)/1e6)
}
