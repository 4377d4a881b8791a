package main

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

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

// cluster is the nodes that are members, or about to be.
type cluster struct {
	rig       *rig.Rig
	bin       string
	dataDir   string // relative to the rig's directory
	client    *rig.Client
	addresses map[string]string
	nodes     map[string]*rig.Process
	large     map[string]string // written before the load
	load      *rig.Load
}

func newCluster(r *rig.Rig, bin, dataDir string, names ...string) *cluster {
	c := &cluster{
		rig: r, bin: bin, dataDir: dataDir, client: rig.NewClient(nil),
		addresses: map[string]string{}, nodes: map[string]*rig.Process{},
	}
	for _, name := range names {
		c.addresses[name] = r.Address()
	}
	return c
}

func (c *cluster) names() []string { return slices.Sorted(maps.Keys(c.addresses)) }

// peers returns the value of --peers.
func (c *cluster) peers() string {
	var list []string
	for _, name := range c.names() {
		list = append(list, name+"="+c.addresses[name])
	}
	return strings.Join(list, ",")
}

func (c *cluster) nodeDir(name string) string { return filepath.Join(c.rig.Dir, c.dataDir, name) }

// serve returns the command line of a node.
func (c *cluster) serve(name string, flags ...string) []string {
	return slices.Concat([]string{c.bin, "serve", "--id", name, "--data-dir", c.dataDir}, flags,
		[]string{"--", "--snapshot-entries", snapshotEntries})
}

func (c *cluster) start(name string, argv []string) (err error) {
	c.nodes[name], err = c.rig.Start(name, c.rig.Command(argv...))
	return err
}

// bootstrap starts all nodes with --peers, and waits until they serve.
func (c *cluster) bootstrap() error {
	for _, name := range c.names() {
		if err := c.start(name, c.serve(name, "--peers", c.peers())); err != nil {
			return err
		}
	}
	for _, address := range c.addresses {
		if err := c.client.WaitReady(address); err != nil {
			return err
		}
	}
	return nil
}

// stop stops all members.
func (c *cluster) stop() error {
	for _, name := range c.names() {
		if err := c.nodes[name].Stop(); err != nil {
			return err
		}
	}
	return nil
}

// fill writes the large values.
func (c *cluster) fill() error {
	c.large = map[string]string{}
	random := make([]byte, largeValueBytes/2)
	for i := range largeValues {
		rand.Read(random)
		c.large[fmt.Sprint("large/", i)] = hex.EncodeToString(random)
	}
	return c.client.Write(c.addresses[c.names()[0]], c.large)
}

// acknowledged returns all keys that were written once and acknowledged, with their values.
func (c *cluster) acknowledged() map[string]string {
	values := c.load.Acknowledged()
	maps.Copy(values, c.large)
	return values
}

// verify checks that every member serves some values.
func (c *cluster) verify(values map[string]string) error {
	for _, address := range c.addresses {
		if err := c.client.Verify(address, values); err != nil {
			return err
		}
	}
	return nil
}

// diskFullError is the text of the error that a process of withFullDisk gets.
const diskFullError = "file too large"

// withFullDisk returns a command line whose process cannot write beyond 128 KiB of a file, or
// 256 KiB if the shell's blocks have 1 KiB. Unlike a small file system, this needs no root.
func withFullDisk(argv []string) []string {
	return append([]string{"sh", "-c", `ulimit -f 256 && exec "$@"`, "sh"}, argv...)
}
