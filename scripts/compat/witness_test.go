package compat_test

import (
	"testing"

	"maelraft/scripts/rig"
)

// testWitnesses lets a witness of each program forward requests to members of the other.
func testWitnesses(t *testing.T, old, current string) {
	for name, programs := range map[string][2]string{
		"old members": {old, current}, "new members": {current, old},
	} {
		t.Run("witness of "+name, func(t *testing.T) {
			t.Parallel()
			testWitness(rig.NewTest(t), programs[0], programs[1], current)
		})
	}
}

func testWitness(t rig.Test, memberProgram, witnessProgram, checker string) {
	config := rig.Config{Program: memberProgram, DataDir: "data"}
	nodes := t.Rig.NewCluster(config, "n1", "n2", "n3")
	member, witness := nodes[0], nodes[2]
	witness.Program = witnessProgram
	t.Must(nodes.Start())
	for _, kind := range []string{"remove", "add_witness"} {
		change := rig.Request{"type": kind, "node": witness.Name}
		t.Must(rig.Until(func() error { return t.Rig.Client.Ask(member.Address, change).Err() }))
	}

	load := rig.StartLoad(t.Rig.Client, witness.Address)
	t.Cleanup(load.Stop)
	t.Must(load.WaitWrites(witness.Address, 20))
	t.Must(member.Stop())
	t.Must(load.WaitWrites(witness.Address, 20))
	t.Must(member.Start()) // in a new run
	t.Must(load.WaitWrites(witness.Address, 20))
	load.Stop()

	cas := rig.Request{"type": "cas", "key": "missing", "from": 1, "to": 2}
	if reply := t.Rig.Client.Retry(witness.Address, cas); reply.Code != 20 {
		t.Errorf("a cas of a missing key gets %+v", reply)
	}
	t.Must(nodes.Verify(load.Acknowledged()))
	t.Must(load.CheckHistory(t.Rig, checker))
}
