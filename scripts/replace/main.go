// Command replace replaces all three nodes of a cluster under load, one of them after the loss of
// its disk, and takes a backup meanwhile. It interrupts joins, backups and restores with SIGKILL
// and with a full disk, and repeats them. It fails unless the history is linearizable, the new
// nodes have every acknowledged write, and a cluster restored from the backup has every write that
// was acknowledged before the backup began.
//
// `make cluster` runs it. It uses loopback addresses, and needs no root.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"maelraft/scripts/rig"
)

func main() {
	bin := flag.String("bin", "bin/maelraft", "the `program` to test")
	flag.Parse()
	if err := run(*bin); err != nil {
		fmt.Fprintln(os.Stderr, "replace:", err)
		os.Exit(1)
	}
}

func run(bin string) error {
	bin, err := filepath.Abs(bin)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "maelraft-replace")
	if err != nil {
		return err
	}
	r := rig.New(dir)
	err = replaceAll(&cluster{rig: r, bin: bin})
	r.Close()
	if err != nil {
		return fmt.Errorf("%w\nthe logs and the data are in %s", err, dir)
	}
	return os.RemoveAll(dir)
}

func replaceAll(c *cluster) error {
	c.nodes = c.rig.NewCluster(c.config("data"), "n1", "n2", "n3")
	if err := inOrder(c.nodes.Start, c.nodes.WaitReady, c.fill); err != nil {
		return err
	}
	c.load = rig.StartLoad(c.rig.Client, c.nodes.Addresses()...)
	defer c.load.Stop()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	c.watchSyncs = func(address string) { go c.syncs.watch(ctx, address) }
	for _, address := range c.nodes.Addresses() {
		c.watchSyncs(address)
	}

	n1, n2, n3 := c.nodes[0], c.nodes[1], c.nodes[2]
	n4 := c.rig.NewNode(n1.Config, "n4", c.rig.Address())
	b := backup{cluster: c}
	return inOrder(
		func() error { return c.load.WaitWrites(n3.Address, writesPerStep) },
		func() error { return c.replaceLostNode(n3, n1) },
		func() error { return b.interrupt(n3.Address) },
		func() error {
			var both errgroup.Group
			both.Go(func() error { return b.take(n3.Address) })
			return errors.Join(c.replaceByNewName(n2, n4, n3), both.Wait())
		},
		func() error { return c.replaceLeader(n1, n4) },
		c.checkLoad,
		func() error { return c.nodes.Stop() }, // those that are members by then
		b.checkRestore,
	)
}

// checkLoad stops the load, and checks what its clients saw.
func (c *cluster) checkLoad() error {
	c.load.Stop()
	slowestSync := c.syncs.String()
	written := c.acknowledged()
	if err := errors.Join(c.nodes.Verify(written), c.load.CheckHistory(c.rig, c.bin)); err != nil {
		return err
	}
	fmt.Printf("The history is valid, and each new node serves all %d acknowledged writes\n",
		len(written))
	fmt.Printf("Longest time without a successful write: %d ms\n",
		c.load.LongestGap()/time.Millisecond)
	fmt.Printf("Slowest sync of a node's log: %s\n", slowestSync)
	return nil
}

// inOrder runs steps until one fails.
func inOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}
