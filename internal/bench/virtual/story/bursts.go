package story

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// A snapshot needs many writes, of which no single one matters. A story tells them together.

// minBurst is the number of writes from which they are told together.
const minBurst = 3

// Lines returns the story as a numbered list. A burst of writes takes one line, with a range of
// numbers. The sentences of epilogue follow as further steps.
func Lines(r Run, epilogue ...string) (lines []string) {
	n, width := newNarrator(r), len(fmt.Sprint(len(r.Actions)+len(epilogue)))
	for turns := n.turns; len(turns) > 0; {
		count, first := burstLength(turns), turns[0].Step
		if count < minBurst {
			count, lines = 1, append(lines, fmt.Sprintf("%*d. %s", width, first, n.tell(turns[0])))
		} else {
			last, text := turns[count-1].Step, n.tellBurst(turns[:count])
			lines = append(lines, fmt.Sprintf("%*d-%d. %s", width, first, last, text))
		}
		turns = turns[count:]
	}
	for i, text := range epilogue {
		lines = append(lines, fmt.Sprintf("%*d. %s", width, len(r.Actions)+i+1, text))
	}
	return lines
}

// burstLength counts the first turns in which one node gets a write, and at most replicates it.
func burstLength(turns []Turn) int {
	isNews := func(m *virtual.Message) bool { return m.Raft.Kind != raftmsg.AppendEntries }
	for i, t := range turns {
		if t.Do != virtual.Write || t.Node != turns[0].Node || slices.ContainsFunc(t.Out, isNews) {
			return i
		}
	}
	return len(turns)
}

func (n *narrator) tellBurst(burst []Turn) string {
	whole := Turn{Action: burst[0].Action}
	var writes strings.Builder
	for i, t := range burst {
		n.requests[t.In.Src] = t
		n.remember(t)
		for _, m := range t.Out {
			whole.Out = withEntries(whole.Out, m)
		}
		fmt.Fprintf(&writes, " %d", t.Value)
		if i == len(burst)-1 || burst[i+1].Key != t.Key {
			fmt.Fprintf(&writes, " to key %d,", t.Key)
		}
	}
	event := fmt.Sprintf("%s gets %d writes from clients (%s)",
		whole.Node, len(burst), strings.Trim(writes.String(), " ,"))
	return sentence(event, n.responses(whole)) + n.clock.show(burst[len(burst)-1])
}

// withEntries adds an AppendEntries to a list, or its entries to the request that they continue.
func withEntries(sent []*virtual.Message, m *virtual.Message) []*virtual.Message {
	for i, earlier := range sent {
		start := earlier.Raft.PrevLogIndex.N
		offset := m.Raft.PrevLogIndex.N - start
		if earlier.Dest == m.Dest && offset >= 0 && offset <= int64(len(earlier.Raft.Entries)) &&
			len(m.Raft.Entries) > 0 {
			joined := *m
			joined.Raft.PrevLogIndex.N = start
			joined.Raft.Entries = slices.Concat(earlier.Raft.Entries[:offset], m.Raft.Entries)
			sent[i] = &joined
			return sent
		}
	}
	return append(sent, m)
}

func (n *narrator) confirmsWrite(m *virtual.Message) bool {
	return n.requests[m.Dest].Do == virtual.Write && field(m.Body, "type") == "write_ok"
}

// confirmations returns one predicate for a burst of replies to writes, or "" if there is none.
func (n *narrator) confirmations(out []*virtual.Message) string {
	var steps []int
	for _, m := range out {
		if n.confirmsWrite(m) {
			steps = append(steps, n.requests[m.Dest].Step)
		}
	}
	if len(steps) < minBurst {
		return ""
	}
	return fmt.Sprintf("confirms %d writes of steps %d-%d",
		len(steps), slices.Min(steps), slices.Max(steps))
}
