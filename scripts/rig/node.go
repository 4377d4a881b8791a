package rig

import (
	"path/filepath"
	"slices"
	"strings"
)

// Config is what the nodes of a cluster have in common.
type Config struct {
	Program   string   // an absolute path
	DataDir   string   // the value of --data-dir, relative to the rig's directory
	NodeFlags []string // those after "--"
}

// Node is a node of `maelraft serve`. A change of its fields takes effect at its next start.
type Node struct {
	Config
	Name, Address string
	Flags         []string // of serve, such as --peers or --join
	*Process               // the last one that was started, or nil

	rig *Rig
}

// NewNode returns a node without flags, which does not run yet.
func (r *Rig) NewNode(config Config, name, address string) *Node {
	return &Node{Config: config, Name: name, Address: address, rig: r}
}

// String returns the node's directory, relative to that of the rig.
func (n *Node) String() string { return filepath.Join(n.DataDir, n.Name) }

// Dir returns the path of the node's directory.
func (n *Node) Dir() string { return filepath.Join(n.rig.Dir, n.String()) }

// JoinFlags returns the flags with which the node joins through the members at some addresses.
func (n *Node) JoinFlags(via ...string) []string {
	return []string{"--listen", n.Address, "--join", strings.Join(via, ",")}
}

// ServeCommand returns the node's command line, with these flags in place of its own.
func (n *Node) ServeCommand(flags ...string) []string {
	serve := []string{n.Program, "serve", "--id", n.Name, "--data-dir", n.DataDir}
	return slices.Concat(serve, flags, []string{"--"}, n.NodeFlags)
}

// RestoreCommand returns the command line that makes the node's directory from a backup. The node's
// flags must be --peers.
func (n *Node) RestoreCommand(file string) []string {
	restore := []string{n.Program, "restore", file, "--id", n.Name, "--data-dir", n.DataDir}
	return append(restore, n.Flags...)
}

// Start starts the node with its flags.
func (n *Node) Start() error { return n.StartCommand(n.ServeCommand(n.Flags...)) }

// StartCommand starts the node with any command line. The log is named after its directory.
func (n *Node) StartCommand(argv []string) (err error) {
	n.Process, err = n.rig.Start(n.DataDir+"-"+n.Name, n.rig.Command(argv...))
	return err
}

// Remove asks the node to remove a member, until that succeeds. On a busy machine, an election may
// interrupt an attempt.
func (n *Node) Remove(member string) error {
	return Until(func() error {
		_, err := n.rig.Run(n.Program, "member", "remove", n.Address, member)
		return IgnoreRemoved(err)
	})
}

// IgnoreRemoved returns nil for the error with which `member remove` says that a node is no member.
// A repeat gets it if an attempt has timed out and still taken effect.
func IgnoreRemoved(err error) error {
	if err != nil && strings.Contains(err.Error(), "is not a member: it has been removed, or") {
		return nil
	}
	return err
}
