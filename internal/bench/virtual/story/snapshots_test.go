package story

import (
	"fmt"
	"testing"

	"maelraft/internal/bench/virtual"
)

func TestTellSnapshots(t *testing.T) {
	var r run
	offer := func(src, dest string, index int, more string) *virtual.Message {
		return r.send(src, dest, fmt.Sprintf(`{"type":"install_snapshot","term":2,`+
			`"last_included_index":%d,"last_included_term":1%s}`, index, more))
	}
	answer := func(m *virtual.Message, term int) *virtual.Message {
		r.deliver(m)
		return r.send(m.Dest, m.Src, fmt.Sprintf(`{"type":"install_snapshot_res","term":%d}`, term))
	}
	r.wake("n0")
	first := offer("n0", "n1", 9, "")
	r.deliver(answer(first, 2))
	answer(offer("n0", "n1", 20, `,"offset":0,"done":false`), 2)
	answer(first, 2)
	r.wake("n1")
	answer(offer("n1", "n2", 9, ""), 3)
	expect(t, Tell(r.played()),
		"n0 wakes up for a timer, has compacted its log, "+
			"and sends its snapshot up to entry 9 of term 1 to n1.",
		"n1 gets n0's snapshot up to entry 9 of term 1, and reports it as installed.",
		"n0 gets n1's reply to a snapshot in term 2, has compacted its log, "+
			"and sends a chunk of its snapshot up to entry 20 of term 1 to n1.",
		"n1 gets a chunk of n0's snapshot up to entry 20 of term 1, and acknowledges the chunk.",
		"n1 gets n0's snapshot up to entry 9 of term 1 again (sent in step 1), and acknowledges it.",
		"n1 wakes up for a timer, and sends its snapshot up to entry 9 of term 1 to n2.",
		"n2 gets n1's snapshot up to entry 9 of term 1, and rejects it.",
	)
}
