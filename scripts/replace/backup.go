package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"maelraft/scripts/rig"
)

// backupFile is relative to the rig's directory.
const backupFile = "saved.backup"

// backup takes a backup of a cluster, and restores it.
type backup struct {
	*cluster
	before map[string]string // acknowledged before the backup began
}

func (b *backup) command(address string) []string {
	return []string{b.bin, "backup", address, backupFile}
}

func (b *backup) path() string { return filepath.Join(b.rig.Dir, backupFile) }

// interrupt starts one backup that is killed, and one that fills its disk. Neither may leave the
// file behind.
func (b *backup) interrupt(address string) error {
	return inOrder(
		func() error { return rig.Until(func() error { return b.killBackup(address) }) },
		func() error { return checkAbsent(b.path(), "a killed backup") },
		func() error { return b.failWithFullDisk(b.command(address)) },
		func() error { return checkAbsent(b.path()+"*", "a failed backup") },
	)
}

// killBackup runs a backup through a proxy that stalls halfway, and kills it there.
func (b *backup) killBackup(address string) error {
	proxy, err := net.Listen("tcp", b.rig.Address())
	if err != nil {
		return err
	}
	defer proxy.Close()
	stalled := make(chan struct{}, 1)
	go forwardPart(proxy, address, largeValues*largeValueBytes/2, stalled)
	process, err := b.rig.Start("backup", b.rig.Command(b.command(proxy.Addr().String())...))
	if err != nil {
		return err
	}
	defer process.Kill()
	select {
	case <-stalled:
		return nil
	case <-process.Done():
		return fmt.Errorf("the backup ended before it could be killed: %s", process.Output())
	case <-time.After(rig.Timeout):
		return errors.New("the backup makes no progress")
	}
}

// forwardPart forwards connections to an address, but only limit bytes of the responses on each.
// It signals stalled when a connection has reached the limit.
func forwardPart(proxy net.Listener, address string, limit int64, stalled chan<- struct{}) {
	for {
		client, err := proxy.Accept()
		if err != nil {
			return
		}
		node, err := net.Dial("tcp", address)
		if err != nil {
			_ = client.Close()
			continue
		}
		go func() {
			_, _ = io.Copy(node, client)
			_, _ = node.Close(), client.Close()
		}()
		go func() {
			if _, err := io.CopyN(client, node, limit); err != nil {
				_ = client.Close()
				return
			}
			select {
			case stalled <- struct{}{}:
			default:
			}
		}()
	}
}

// failWithFullDisk runs a command that must fail, and name the full disk as the reason.
func (b *backup) failWithFullDisk(argv []string) error {
	var out string
	var failure error
	err := rig.Until(func() error { // on a busy machine, an election may interrupt a backup first
		out, failure = b.rig.Run(withFullDisk(argv)...)
		if strings.Contains(out, diskFullError) {
			return nil
		}
		return failure
	})
	if err == nil && failure == nil {
		return fmt.Errorf("%s exits with code 0 on a full disk: %s", argv[1], out)
	}
	return err
}

// take takes the backup. It may run beside changes of the cluster.
func (b *backup) take(address string) error {
	err := rig.Until(func() error {
		b.before = b.acknowledged()
		_, err := b.rig.Run(b.command(address)...)
		return err
	})
	if err == nil {
		fmt.Println("A backup was killed, then filled its disk, and then succeeded")
	}
	return err
}

// checkRestore restores the backup to three new nodes. For the first one, a restore is killed and
// another fills its disk before that.
func (b *backup) checkRestore() error {
	nodes := b.rig.NewCluster(b.config("restored"), "r1", "r2", "r3")
	first := nodes[0]
	err := inOrder(
		func() error { return b.killRestore(first.RestoreCommand("-")) },
		func() error { return b.checkRefusesToStart(first) },
		func() error { return b.failWithFullDisk(first.RestoreCommand(backupFile)) },
		func() error { return checkAbsent(filepath.Join(first.Dir(), "*"), "a failed restore") },
		func() error { return nodes.Restore(backupFile) },
		nodes.Start,
		nodes.WaitReady,
		func() error { return nodes.Verify(b.before) },
	)
	if err != nil {
		return fmt.Errorf("restoring the backup: %w", err)
	}
	fmt.Println("A restore was killed, then filled its disk, and then succeeded")
	fmt.Printf("The restored cluster has all %d writes acknowledged before the backup began\n",
		len(b.before))
	return nil
}

// killRestore pipes half of the backup into a restore, and kills it.
func (b *backup) killRestore(argv []string) error {
	whole, err := os.ReadFile(b.path())
	if err != nil {
		return err
	}
	cmd := b.rig.Command(argv...)
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	process, err := b.rig.Start("restore", cmd)
	if err != nil {
		return err
	}
	defer process.Kill()
	defer time.AfterFunc(rig.Timeout, process.Kill).Stop()
	// A pipe holds far less than this, so the restore has read most of it when Write returns.
	if _, err := stdin.Write(whole[:len(whole)/2]); err != nil {
		return fmt.Errorf("the restore ended before it could be killed: %w: %s", err, process.Output())
	}
	return nil
}

// checkRefusesToStart checks that a node does not serve from an unfinished restore.
func (c *cluster) checkRefusesToStart(n *rig.Node) error {
	out, err := c.rig.Run(n.ServeCommand(n.Flags...)...)
	if err == nil || !strings.Contains(out, "unfinished restore") {
		return errors.Join(fmt.Errorf("%s does not refuse an unfinished restore", n.Name), err)
	}
	return nil
}

// checkAbsent checks that no file matches a pattern.
func checkAbsent(pattern, after string) error {
	left, err := filepath.Glob(pattern)
	if len(left) > 0 {
		return fmt.Errorf("%s has left %v behind", after, left)
	}
	return err
}
