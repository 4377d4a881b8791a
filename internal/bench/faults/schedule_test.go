package faults

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/protocol"
)

// drawFor draws the next fault of a schedule, with its effects. leader is "" if it is unknown.
func drawFor(d *schedule, leader string) *episode {
	e := d.draw(0)
	(&Nemesis{Nodes: d.nodes}).resolve(e, leader)
	return e
}

// A fault is said to hit the leader only if a leader is known.
func TestKindNamesOnlyAKnownLeader(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{Kill, Pause, LeaderCut} {
		for _, leader := range []string{"", "n2"} {
			d := newSchedule(fault, protocol.Names(3), time.Second, 1)
			claimed := false
			for range 50 {
				kind := drawFor(d, leader).Kind
				claimed = claimed || kind == LeaderCut || strings.HasSuffix(kind, " "+hitLeader)
			}
			if claimed != (leader != "") {
				t.Errorf("%s with leader %q: said to hit the leader: %v", fault, leader, claimed)
			}
		}
	}
}

// Users repeat a run by its seed, so the times, targets and texts of each fault are fixed.
func TestReleasedSchedules(t *testing.T) {
	t.Parallel()
	for fault, want := range map[string]uint32{
		"partition":  0xf3377029,
		"one-way":    0x0a4d2b00,
		"bridge":     0xb1726c76,
		"leader-cut": 0xd67466c8,
		"kill":       0xd0766235,
		"pause":      0x103f1339,
		"loss":       0xd359a027,
		"duplicate":  0xff43c22c,
		"reorder":    0x86df861c,
		"slow":       0x69ade2da,
	} {
		got := transcript(fault, 5, 1)
		if sum := crc32.ChecksumIEEE([]byte(got)); sum != want {
			t.Errorf("%s has the checksum %#08x, want %#08x:\n%s", fault, sum, want, got)
		}
	}
}

// transcript lists the first episodes of a schedule. Every second one has a known leader.
func transcript(fault string, nodeCount int, seed uint64) string {
	nodes := protocol.Names(nodeCount)
	d := newSchedule(fault, nodes, time.Second, seed)
	text := fmt.Sprintln(d.first())
	for _, leader := range slices.Repeat([]string{"", "n0"}, 10) {
		e := drawFor(d, leader)
		hit := slices.Concat(e.Killed, e.Paused, e.Slow)
		text += fmt.Sprintln(e.Fault, e.Kind, e.Grudge.Lists(), e.Killed, e.Paused, e.Slow,
			e.Loss, e.Duplicate, e.Reorder, e.describe(false, nodes, hit, leader), d.gap(),
			e.describe(true, nodes, hit, ""), d.gap())
	}
	return text
}
