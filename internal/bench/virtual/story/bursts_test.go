package story

import (
	"fmt"
	"testing"

	"maelraft/internal/bench/virtual"
)

func TestLinesTellABurstOfWritesTogether(t *testing.T) {
	var r run
	write := func(node string, key, value int) {
		r.request(fmt.Sprint("c", value),
			virtual.Action{Do: virtual.Write, Node: node, Key: key, Value: value})
	}
	for i := range 4 {
		write("n0", 1+i/3, 1+i)
		r.send("n0", "n1", fmt.Sprintf(`{"type":"append_entries","term":1,"prev_log_index":%d,`+
			`"prev_log_term":1,"entries":[{"term":1}],"leader_commit":0}`, 1+i))
	}
	write("n1", 1, 5)
	write("n1", 1, 6)
	r.wake("n0")
	for _, client := range []string{"c2", "c3", "c4"} {
		r.send("n0", client, `{"type":"write_ok"}`)
	}
	expect(t, Lines(r.played(), "The end."),
		"1-4. n0 gets 4 writes from clients (1 2 3 to key 1, 4 to key 2), "+
			"becomes the leader of term 1, and sends entries 2-5 of term 1 to n1.",
		"5. n1 gets a client's write of 5 to key 1.",
		"6. n1 gets a client's write of 6 to key 1.",
		"7. n0 wakes up for a timer, and confirms 3 writes of steps 2-4.",
		"8. The end.",
	)
}
