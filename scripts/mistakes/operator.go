package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"maelraft/scripts/rig"
)

// This file has what a careful operator does. All of it has to succeed.

// refusalTime is how long a member may stay unready beside ready ones before it counts as refused.
const refusalTime = 8 * time.Second

var memberNames = []string{"n1", "n2", "n3"}

// found starts the real cluster, and takes a backup of it.
func (s *site) found() {
	if s.oneIn(2) {
		s.begin("three founders")
		s.members = s.newCluster("data", false, memberNames...)
		s.start(s.members...)
	} else {
		s.begin("sole founder")
		s.members = s.newCluster("data", false, "n1")
		s.start(s.members...)
		for _, name := range memberNames[1:] {
			s.members = append(s.members, s.newNode("data", name, s.rig.Address()))
			s.join(s.members[len(s.members)-1])
		}
	}
	s.requireWhole()
	s.firstPeers = peers(s.members...)
	time.Sleep(exposure)
	s.takeBackup(s.members[0])
}

// takeBackup takes the backup from which later steps restore.
func (s *site) takeBackup(n *node) {
	s.backup, s.backedUp = "online.backup", s.ledger.acknowledgedCount()
	s.insist("backup", n.Address, s.backup)
}

// insist repeats a command until it succeeds.
func (s *site) insist(args ...string) {
	line := strings.Join(args, " ")
	s.note("%s", line)
	require(line, func() bool {
		_, err := s.command(args...)
		return err == nil
	})
}

// membership returns the voters that a node knows, as a value of --peers.
func (s *site) membership(n *node) string {
	var voters []string
	reply := s.rig.Client.Ask(n.Address, rig.Request{"type": "configuration"})
	if len(reply.Configuration.Outgoing) > 0 {
		return "" // a change is in progress
	}
	configuration, _ := reply.Fields["configuration"].(map[string]any) // nil after an error
	members, _ := configuration["members"].([]any)
	for _, member := range members {
		if m, _ := member.(map[string]any); m["role"] == "voter" {
			voters = append(voters, fmt.Sprint(m["name"], "=", m["address"]))
		}
	}
	slices.Sort(voters)
	return strings.Join(voters, ",")
}

// requireWhole waits until each member is ready, and knows all as voters at their addresses.
func (s *site) requireWhole() {
	for _, n := range s.members {
		require(n.String()+" to be ready, with the voters "+peers(s.members...), func() bool {
			return s.membership(n) == peers(s.members...) && n.isReady()
		})
	}
}

// join starts an empty member with --join.
func (s *site) join(n *node) {
	n.Flags = n.JoinFlags(addresses(without(s.members, n))...)
	s.start(n)
	s.requireWhole()
}

// supersede puts a new node in the place of a member, which it kills.
func (s *site) supersede(old *node, address string) *node {
	s.kill(old)
	n := s.newNode("data", old.Name, address)
	s.members[slices.Index(s.members, old)] = n
	return n
}

// replace removes a member, and lets an empty node join with its name and address.
func (s *site) replace(old *node) {
	n := s.supersede(old, old.Address)
	n.Program = old.Program
	via := without(s.members, n)[0]
	s.note("member remove %s %s", via.Address, old.Name)
	require("the removal of "+old.Name, func() bool {
		_, err := s.command("member", "remove", via.Address, old.Name)
		if rig.IgnoreRemoved(err) == nil {
			return true
		}
		// After a restart, a node no longer knows a name that was removed before.
		return old.removed && strings.Contains(err.Error(), "not a member")
	})
	s.join(n)
}

func (s *site) intact() []*node {
	return filter(s.members, func(n *node) bool { return !n.damaged })
}

// heal makes the members a whole cluster again. It restarts those that are down or have wrong
// flags, and replaces the one that is damaged or refused. Other nodes keep running.
func (s *site) heal() {
	intact := s.intact()
	s.kill(without(s.members, intact...)...)
	s.start(filter(intact, func(n *node) bool { return !n.runsAsConfigured() })...)
	var ready []*node
	allReady := func() bool {
		ready = filter(intact, (*node).isReady)
		return len(ready) == len(intact)
	}
	if !within(refusalTime, allReady) {
		for _, n := range without(intact, ready...) {
			n.Flags = n.listenFlags() // dropping --join ends a conflict that it has caused
			s.start(n)
		}
		require("a majority of the members to be ready", func() bool {
			return within(refusalTime, allReady) || len(ready) > len(s.members)/2
		})
	}
	for _, n := range without(s.members, ready...) {
		if !n.damaged {
			s.steps = append(s.steps, "(intact "+n.Name+" was refused)")
		}
		s.replace(n)
	}
	s.requireWhole()
}

// repair stops all nodes that are not members, heals the cluster, and reads everything back.
func (s *site) repair() {
	s.kill(without(s.all, s.members...)...)
	s.heal()
	s.checkWrites(s.ledger.acknowledgedCount())
	s.isRolledBack = false
	s.requireHealthy()
}

// requireHealthy waits until status finds no problem, and the same state at all members.
func (s *site) requireHealthy() {
	s.note("status --compare")
	require("status --compare to succeed", func() bool {
		_, c, err := s.status(s.members, "--compare")
		return err == nil && c.Verdict == "same"
	})
}

// restore makes the directory of a node from the backup.
func (s *site) restore(n *node, peerList string) {
	s.insist("restore", s.backup, "--id", n.Name, "--peers", peerList, "--data-dir", n.DataDir)
	n.Flags, n.fresh = []string{"--peers", peerList}, true
}

// rebuild makes a new cluster from the backup at the members' addresses, and checks that it has the
// writes that were acknowledged before the backup.
func (s *site) rebuild() {
	s.kill(s.all...)
	for _, n := range slices.Clone(s.members) {
		s.restore(s.supersede(n, n.Address), peers(s.members...))
	}
	s.start(s.members...)
	s.requireWhole()
	s.checkWrites(s.backedUp)
}
