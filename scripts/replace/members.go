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
func (c *cluster) replaceLostNode(name, via string) error {
	c.nodes[name].Kill()
	return inOrder(
		func() error { return os.RemoveAll(c.nodeDir(name)) },
		func() error { return c.load.WaitWrites(c.addresses[via], writesPerStep) },
		func() error { return c.member("remove", via, name) },
		func() error { return c.killBeforeAdmission(name, via) },
		func() error { return c.killBeforePromotion(name, via) },
		func() error { return c.start(name, c.join(name, via)) },
		func() error {
			return c.settle(name, name+" lost its disk; its successor was killed twice while it joined")
		},
	)
}

// killBeforeAdmission kills a node that the cluster has admitted, and that does not know it: it
// joins through a proxy that drops the reply.
func (c *cluster) killBeforeAdmission(name, via string) error {
	proxy, err := net.Listen("tcp", c.rig.Address())
	if err != nil {
		return err
	}
	defer proxy.Close()
	go forwardPart(proxy, c.addresses[via], 0, nil)
	join := c.serve(name, "--listen", c.addresses[name], "--join", proxy.Addr().String())
	isLearner := func() error { return c.checkLearner(name, via) }
	return inOrder(
		func() error { return c.killWhen(name, join, isLearner) },
		func() error { return checkAbsent(c.joinRecord(name), "a join without a reply") },
	)
}

// killBeforePromotion kills a node that has stored its admission, and cannot catch up: it does not
// listen on the address that it advertises.
func (c *cluster) killBeforePromotion(name, via string) error {
	join := c.serve(name,
		"--listen", c.rig.Address(), "--advertise", c.addresses[name], "--join", c.addresses[via])
	isAdmitted := func() error {
		_, err := os.Stat(c.joinRecord(name))
		return err
	}
	return inOrder(
		func() error { return c.killWhen(name, join, isAdmitted) },
		func() error { return rig.Until(func() error { return c.checkLearner(name, via) }) },
	)
}

// joinRecord returns the file in which a node stores its admission.
func (c *cluster) joinRecord(name string) string {
	return filepath.Join(c.nodeDir(name), "join.json")
}

// replaceByNewName adds a node, whose disk is full at first, and then removes an old one.
func (c *cluster) replaceByNewName(old, name, via string) error {
	voters := c.names()
	c.addresses[name] = c.rig.Address()
	c.load.Add(c.addresses[name])
	join := c.join(name, via)
	ranOutOfSpace := func() error {
		if !strings.Contains(c.nodes[name].Output(), diskFullError) {
			return fmt.Errorf("%s does not report its full disk", name)
		}
		return nil
	}
	return inOrder(
		func() error { return c.killWhen(name, withFullDisk(join), ranOutOfSpace) },
		func() error { return c.client.WaitVoters(c.addresses[via], voters...) },
		func() error { return c.start(name, join) },
		func() error { return c.client.WaitVoters(c.addresses[via], c.names()...) },
		func() error { return c.retire(old, via) },
		func() error {
			return c.settle(name, name+" replaced "+old+"; its disk was full at the first attempt")
		},
	)
}

// replaceLeader makes a node the leader, and removes it. An empty node takes its name, at another
// address.
func (c *cluster) replaceLeader(name, via string) error {
	return inOrder(
		func() error { return c.member("transfer", via, name) },
		func() error { return c.retire(name, via) },
		func() error {
			c.addresses[name] = c.rig.Address()
			c.load.Add(c.addresses[name])
			return c.start(name, c.join(name, via))
		},
		func() error { return c.settle(name, name+", the leader, was replaced at a new address") },
	)
}

// join returns the command line with which a node joins.
func (c *cluster) join(name, via string) []string {
	return c.serve(name, "--listen", c.addresses[name], "--join", c.addresses[via])
}

// member runs `maelraft member` until it succeeds. On a busy machine, an election may interrupt it.
func (c *cluster) member(command, via, name string) error {
	return rig.Until(func() error {
		_, err := c.rig.Run(c.bin, "member", command, c.addresses[via], name)
		if command == "remove" {
			return rig.IgnoreRemoved(err)
		}
		return err
	})
}

// retire removes a running member, stops it, and deletes its data.
func (c *cluster) retire(name, via string) error {
	delete(c.addresses, name)
	return inOrder(
		func() error { return c.member("remove", via, name) },
		func() error { return c.client.WaitVoters(c.addresses[via], c.names()...) },
		c.nodes[name].Stop,
		func() error { return os.RemoveAll(c.nodeDir(name)) },
	)
}

// killWhen starts a node, and kills it as soon as reached returns nil.
func (c *cluster) killWhen(name string, argv []string, reached func() error) error {
	if err := c.start(name, argv); err != nil {
		return err
	}
	defer c.nodes[name].Kill()
	return rig.Until(reached)
}

// checkLearner returns nil if the member via lists a node as a learner.
func (c *cluster) checkLearner(name, via string) error {
	reply := c.client.Ask(c.addresses[via], rig.Request{"type": "configuration"})
	if !slices.Contains(reply.Configuration.Learners, name) {
		return errors.Join(fmt.Errorf("%s is not a learner", name), reply.Err())
	}
	return nil
}

// settle waits until a new node votes and serves, and `maelraft status` finds nothing wrong. Then
// it prints a message.
func (c *cluster) settle(name, message string) error {
	address := c.addresses[name]
	err := inOrder(
		func() error { return c.client.WaitVoters(address, c.names()...) },
		func() error { return c.load.WaitWrites(address, writesPerStep) },
		func() error { return c.rig.Retry(c.bin, "status", address) },
	)
	if err == nil {
		fmt.Println(message)
	}
	return err
}
