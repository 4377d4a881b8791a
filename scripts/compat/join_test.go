package compat_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"maelraft/scripts/rig"
)

// testJoins lets a node of each program join a leader of the other, which sends it a snapshot.
func testJoins(t *testing.T, old, current string) {
	for name, programs := range map[string][2]string{
		"old leader": {old, current}, "new leader": {current, old},
	} {
		t.Run("join "+name, func(t *testing.T) {
			t.Parallel()
			testJoin(rig.NewTest(t), programs[0], programs[1])
		})
	}
}

func testJoin(t rig.Test, leaderProgram, joinerProgram string) {
	// At this distance the window of a transfer grows to its largest size.
	const roundTrip = 60 * time.Millisecond
	flags := []string{"--snapshot-entries", "1"}
	config := rig.Config{Program: leaderProgram, DataDir: "data", NodeFlags: flags}
	leader := t.Rig.NewCluster(config, "n1")[0]
	t.Must(leader.Start())
	values := fillSnapshot(t, leader)

	config.Program = joinerProgram
	joiner := t.Rig.NewNode(config, "n2", t.Rig.Address())
	distant, err := t.Rig.Proxy(joiner.Address, 2*roundTrip) // the replies take the direct way
	t.Must(err)
	joiner.Flags = append(joiner.JoinFlags(leader.Address), "--advertise", distant)
	t.Must(joiner.Start())
	t.Must(t.Rig.Client.WaitVoters(joiner.Address, "n1", "n2"))
	t.Must(t.Rig.Client.Verify(joiner.Address, values))
	if log := joiner.Output(); !strings.Contains(log, "snapshot installed") {
		t.Errorf("the node has joined without a snapshot:\n%s", log)
	}
}

// fillSnapshot writes values, and waits for a snapshot that exceeds the largest window, 9 MiB.
func fillSnapshot(t rig.Test, n *rig.Node) map[string]string {
	const count, size, mayLack = 30, 400_000, 5 // a snapshot is due after an eighth more
	values := map[string]string{}
	for i := range count {
		values[fmt.Sprint(i)] = strings.Repeat(fmt.Sprintf("%04d", i), size/4)
	}
	t.Must(t.Rig.Client.Write(n.Address, values))
	t.Must(rig.Until(func() error {
		status := t.Rig.Client.Ask(n.Address, rig.Request{"type": "status"}).Fields
		snapshot, _ := status["snapshot"].(float64)
		if last, _ := status["last"].(float64); snapshot == 0 || snapshot+mayLack < last {
			return fmt.Errorf("the snapshot is at %v of %v entries", snapshot, last)
		}
		return nil
	}))
	return values
}
