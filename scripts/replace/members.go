package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/scripts/rig"
)

// replaceLostNode kills a node and deletes its data. An empty node takes its name and its address,
// and is killed twice while it joins. The requests go to the member via.
func (c *cluster) replaceLostNode(n, via *rig.Node) error {
	n.Kill()
	n.Flags = n.JoinFlags(via.Address)
	return inOrder(
		func() error { return os.RemoveAll(n.Dir()) },
		func() error { return c.load.WaitWrites(via.Address, writesPerStep) },
		func() error { return via.Remove(n.Name) },
		func() error { return c.killBeforeAdmission(n, via) },
		func() error { return c.killBeforePromotion(n, via) },
		n.Start,
		func() error {
			return c.settle(n, " lost its disk; its successor was killed twice while it joined")
		},
	)
}

// killBeforeAdmission kills a node that the cluster has admitted, and that does not know it: it
// joins through a proxy that drops the reply.
func (c *cluster) killBeforeAdmission(n, via *rig.Node) error {
	proxy, err := net.Listen("tcp", c.rig.Address())
	if err != nil {
		return err
	}
	defer proxy.Close()
	go forwardPart(proxy, via.Address, 0, nil)
	join := n.ServeCommand(n.JoinFlags(proxy.Addr().String())...)
	isLearner := func() error { return c.checkLearner(n, via) }
	return inOrder(
		func() error { return c.killWhen(n, join, isLearner) },
		func() error { return checkAbsent(joinRecord(n), "a join without a reply") },
	)
}

// killBeforePromotion kills a node that has stored its admission, and cannot catch up: it does not
// listen on the address that it advertises.
func (c *cluster) killBeforePromotion(n, via *rig.Node) error {
	join := n.ServeCommand(
		"--listen", c.rig.Address(), "--advertise", n.Address, "--join", via.Address)
	isAdmitted := func() error {
		_, err := os.Stat(joinRecord(n))
		return err
	}
	return inOrder(
		func() error { return c.killWhen(n, join, isAdmitted) },
		func() error { return rig.Until(func() error { return c.checkLearner(n, via) }) },
	)
}

// joinRecord returns the file in which a node stores its admission.
func joinRecord(n *rig.Node) string { return filepath.Join(n.Dir(), "join.json") }

// replaceByNewName adds a node, whose disk is full at first, and then removes an old one.
func (c *cluster) replaceByNewName(old, n, via *rig.Node) error {
	voters := c.nodes.Names()
	c.add(n, via)
	join := n.ServeCommand(n.Flags...)
	ranOutOfSpace := func() error {
		if !strings.Contains(n.Output(), diskFullError) {
			return fmt.Errorf("%s does not report its full disk", n.Name)
		}
		return nil
	}
	return inOrder(
		func() error { return c.killWhen(n, withFullDisk(join), ranOutOfSpace) },
		func() error { return c.rig.Client.WaitVoters(via.Address, voters...) },
		n.Start,
		func() error { return c.rig.Client.WaitVoters(via.Address, c.nodes.Names()...) },
		func() error { return c.retire(old, via) },
		func() error {
			return c.settle(n, " replaced "+old.Name+"; its disk was full at the first attempt")
		},
	)
}

// replaceLeader makes a node the leader, and removes it. An empty node takes its name, at another
// address.
func (c *cluster) replaceLeader(n, via *rig.Node) error {
	return inOrder(
		func() error { return c.rig.Retry(c.bin, "member", "transfer", via.Address, n.Name) },
		func() error { return c.retire(n, via) },
		func() error {
			n.Address = c.rig.Address()
			c.add(n, via)
			return n.Start()
		},
		func() error { return c.settle(n, ", the leader, was replaced at a new address") },
	)
}

// add configures a node to join through the member via, and starts its clients.
func (c *cluster) add(n, via *rig.Node) {
	n.Flags = n.JoinFlags(via.Address)
	c.nodes = append(c.nodes, n)
	c.load.Add(n.Address)
	c.watchSyncs(n.Address)
}

// retire removes a running member, stops it, and deletes its data.
func (c *cluster) retire(n, via *rig.Node) error {
	c.nodes = slices.DeleteFunc(c.nodes, func(member *rig.Node) bool { return member == n })
	return inOrder(
		func() error { return via.Remove(n.Name) },
		func() error { return c.rig.Client.WaitVoters(via.Address, c.nodes.Names()...) },
		n.Stop,
		func() error { return os.RemoveAll(n.Dir()) },
	)
}

// killWhen starts a node, and kills it as soon as reached returns nil.
func (c *cluster) killWhen(n *rig.Node, argv []string, reached func() error) error {
	if err := n.StartCommand(argv); err != nil {
		return err
	}
	defer n.Kill()
	return rig.Until(reached)
}

// checkLearner returns nil if the member via lists a node as a learner.
func (c *cluster) checkLearner(n, via *rig.Node) error {
	reply := c.rig.Client.Ask(via.Address, rig.Request{"type": "configuration"})
	if !slices.Contains(reply.Configuration.Learners, n.Name) {
		return errors.Join(fmt.Errorf("%s is not a learner", n.Name), reply.Err())
	}
	return nil
}

// settle waits until a new node votes and serves, and `maelraft status` finds nothing wrong. Then
// it prints the node's name, followed by a message.
func (c *cluster) settle(n *rig.Node, message string) error {
	err := inOrder(
		func() error { return c.rig.Client.WaitVoters(n.Address, c.nodes.Names()...) },
		func() error { return c.load.WaitWrites(n.Address, writesPerStep) },
		func() error { return c.rig.Retry(c.bin, "status", n.Address) },
	)
	if err == nil {
		fmt.Println(n.Name + message)
	}
	return err
}
