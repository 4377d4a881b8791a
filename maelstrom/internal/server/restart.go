package server

import (
	"errors"
	"fmt"

	"maelraft/maelstrom/internal/server/mesh"
)

// This file decides what follows the exit of a program, or of a node of a local cluster.

// exitPolicy is what a member does when its program has exited.
type exitPolicy int

const (
	// endMember ends the member, and with it the process.
	endMember exitPolicy = iota
	// restartProgram starts the program again.
	restartProgram
	// stayDown keeps the process running without the program, so that it still provides its share
	// of the services. A new process would refuse to start; see recordProgram.
	stayDown
)

var errNoDataDirectory = errors.New("the program has no data directory, so it would return " +
	"without its votes and its log. Give it one with --data-flag, or pass --restart if it " +
	"needs none")

func (o Options) exitPolicy() exitPolicy {
	switch {
	case o.Restart != nil && *o.Restart:
		return restartProgram
	case o.Restart != nil:
		return endMember
	case o.Bin != "" && o.DataFlag == "":
		return stayDown
	}
	return restartProgram
}

// checkRestart returns an error if this node of a local cluster must stay down after its exit.
func (o Options) checkRestart() error {
	if o.exitPolicy() == stayDown {
		return errNoDataDirectory
	}
	if o.Bin != "" {
		return nil
	}
	// The node has served, so it has had an identity. No peer may be left that remembers it.
	if own, err := mesh.ReadIdentity(o.NodeDir()); err == nil && own.ID == "" {
		return fmt.Errorf("%s has been deleted, so the node would return without its data. "+
			"Replace the node, or restore a backup (docs/cluster/storage.md)", o.NodeDir())
	}
	return nil
}
