package diagnosis

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/broadcast"
)

func link(src, dest, body string) string {
	return fmt.Sprintf(`{"id":0,"src":%q,"dest":%q,"type":"a","sent_ns":1,"received_ns":1,`+
		`"body":{%s}}`+"\n", src, dest, body)
}

// In each case, n0 broadcasts at time 0 along a line, and n4 is read from 350 ms to 360 ms.
func TestAdviseOnLatency(t *testing.T) {
	const ms, end = time.Millisecond, `{"note":"all messages"}` + "\n"
	h := &history.History{Ops: []*history.Op{
		{Operation: &broadcast.Broadcast{}, Node: "n0", Outcome: history.OK},
		{Operation: &broadcast.Read{}, Node: "n4", Outcome: history.OK},
	}}
	h.Nodes = []string{"n0", "n1", "n2", "n3", "n4"}
	h.Ops[1].Invoked.Time, h.Ops[1].Returned.Time = 350*ms, 360*ms
	line := ""
	for i, node := range h.Nodes[1:] {
		line += link(h.Nodes[i], node, "")
	}
	constant := network.Delay{Mean: 100 * ms, Dist: network.DistConstant}
	shorter, random := constant, constant
	shorter.Mean, random.Dist = 89*ms, network.DistUniform
	maximum := LatencyTarget{sets.MaxLatency, 399 * ms}
	median := LatencyTarget{sets.MedianLatency, 350 * ms}
	for _, c := range []struct {
		name, journal string // the journal follows the line
		delay         network.Delay
		target        LatencyTarget
		advised       bool
	}{
		{"maximum", end, constant, maximum, true},
		{"maximum as the path", end, constant, LatencyTarget{sets.MaxLatency, 400 * ms}, false},
		{"median", end, constant, median, true},
		{"median too low", end, constant, LatencyTarget{sets.MedianLatency, 351 * ms}, false},
		{"arrival during the read", end, shorter, median, false},
		{"no links would do", end, constant, LatencyTarget{sets.MaxLatency, 200 * ms}, false},
		{"random delays", end, random, maximum, false},
		{"journal ends early", "", constant, maximum, false},
		{"service", link("n0", "lin-kv", "") + end, constant, maximum, false},
		{"replies", link("n0", "n2", `"in_reply_to":1`) + end, constant, maximum, false},
		{"shortcut the other way", link("n4", "n0", "") + end, constant, maximum, true},
	} {
		dir := t.TempDir()
		file := filepath.Join(dir, network.MessagesFile)
		if err := os.WriteFile(file, []byte(line+c.journal), 0o600); err != nil {
			t.Fatal(err)
		}
		got := AdviseOnLatency(dir, h, c.delay, []LatencyTarget{c.target})
		if (got != "") != c.advised || c.advised && !strings.Contains(got, "n0 to n4") {
			t.Errorf("%s: got %q", c.name, got)
		}
	}
}
