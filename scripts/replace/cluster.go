package main

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"maps"

	"maelraft/scripts/rig"
)

const (
	// The large values make 4 MiB of state, so that a transfer can be interrupted in the middle.
	largeValues, largeValueBytes = 128, 32 << 10
	// writesPerStep is how many writes a node must acknowledge before the next step.
	writesPerStep = 50
	// snapshotEntries is small, so that a new node starts from a snapshot.
	snapshotEntries = "500"
)

// cluster is the nodes under load.
type cluster struct {
	rig   *rig.Rig
	bin   string
	nodes rig.Cluster       // those that are members, or about to be
	large map[string]string // written before the load
	load  *rig.Load

	syncs      syncWatch
	watchSyncs func(address string) // until the end of the run
}

// config returns the configuration of nodes whose directories are in dataDir.
func (c *cluster) config(dataDir string) rig.Config {
	flags := []string{"--snapshot-entries", snapshotEntries}
	return rig.Config{Program: c.bin, DataDir: dataDir, NodeFlags: flags}
}

// fill writes the large values.
func (c *cluster) fill() error {
	c.large = map[string]string{}
	random := make([]byte, largeValueBytes/2)
	for i := range largeValues {
		rand.Read(random)
		c.large[fmt.Sprint("large/", i)] = hex.EncodeToString(random)
	}
	return c.rig.Client.Write(c.nodes[0].Address, c.large)
}

// acknowledged returns all keys that were written once and acknowledged, with their values.
func (c *cluster) acknowledged() map[string]string {
	values := c.load.Acknowledged()
	maps.Copy(values, c.large)
	return values
}

// diskFullError is the text of the error that a process of withFullDisk gets.
const diskFullError = "file too large"

// withFullDisk returns a command line whose process cannot write beyond 128 KiB of a file, or
// 256 KiB if the shell's blocks have 1 KiB. Unlike a small file system, this needs no root.
func withFullDisk(argv []string) []string {
	return append([]string{"sh", "-c", `ulimit -f 256 && exec "$@"`, "sh"}, argv...)
}
