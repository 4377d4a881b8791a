package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// step is a mistake, or an event that brings out the effect of an earlier mistake.
type step struct {
	name   string
	weight int
	run    func(*site)
}

var steps = []step{
	{"wipe", 4, (*site).wipe},
	{"wipe the log", 1, (*site).wipeLog},
	{"copy the cluster", 3, (*site).copyCluster},
	{"move", 4, (*site).move},
	{"replace", 1, (*site).replaceHealthy},
	{"old directory", 2, (*site).bringBack},
	{"roll back", 1, (*site).rollBack},
	{"restore one", 2, (*site).restoreOne},
	{"restore elsewhere", 1, (*site).restoreElsewhere},
	{"stale --peers", 2, (*site).stalePeers},
	{"wrong --peers", 1, (*site).wrongPeers},
	{"wrong --join", 1, (*site).wrongJoin},
	{"join with data", 1, (*site).joinWithData},
	{"repeat", 2, (*site).repeat},
	{"kill", 3, (*site).killSome},
	{"power cut", 5, (*site).powerCut},
	{"repair", 1, (*site).repair},
}

func (s *site) draw() step {
	var urn []step
	for _, next := range steps {
		urn = append(urn, slices.Repeat([]step{next}, next.weight)...)
	}
	return urn[s.random.IntN(len(urn))]
}

// victim kills and returns a member whose directory a step may damage. It prefers the first
// founder, which may be alone in its --peers.
func (s *site) victim() *node {
	return s.damage(s.pick(append([]*node{s.members[0]}, s.members...)))
}

// damage kills a member, marks it as damaged, and returns it. If another member is damaged already,
// it takes that one instead, so that a majority's disks stay intact.
func (s *site) damage(n *node) *node {
	if damaged := without(s.members, s.intact()...); len(damaged) > 0 {
		n = damaged[0]
	}
	s.kill(n)
	n.damaged = true
	return n
}

func (s *site) erase(n *node) {
	s.kill(n)
	s.note("delete %s", n)
	must(os.RemoveAll(n.Dir()))
	n.fresh, n.exception = true, nil
}

// allowLossIfUnreached handles a node that is a cluster by itself. If no member can tell it of
// the real one, the manual allows the loss of its writes.
func (s *site) allowLossIfUnreached(n *node) {
	if n.removed || !slices.ContainsFunc(s.intact(), (*node).runsAsConfigured) {
		n.exception, s.met[loneFounder] = loneFounder, true
	}
}

// startDamaged starts a damaged member.
func (s *site) startDamaged(n *node, flags []string) {
	if n.fresh && slices.Contains(flags, peers(n)) {
		s.allowLossIfUnreached(n)
	}
	s.startWith(n, flags)
	s.await(n)
}

// wipe deletes a member's directory, and starts the member without removing it first. The operator
// may remove it afterward, while a supervisor keeps starting it.
func (s *site) wipe() {
	n := s.victim()
	s.erase(n)
	others := without(s.members, n)
	flags := [][]string{
		n.Flags, n.Flags, n.Flags,
		{"--peers", peers(s.members...)},
		n.JoinFlags(addresses(others)...),
	}[s.random.IntN(5)]
	s.startDamaged(n, flags)
	if s.oneIn(2) {
		s.attempt("member", "remove", others[0].Address, n.Name)
		n.removed = true
		time.Sleep(exposure)
		s.startDamaged(n, flags)
	}
}

// wipeLog deletes a member's log, and leaves its other files.
func (s *site) wipeLog() {
	n := s.victim()
	s.note("delete the log of %s", n)
	files, _ := filepath.Glob(filepath.Join(n.Dir(), "log-*")) // the pattern is well formed
	for _, file := range files {
		must(os.Remove(file))
	}
	s.startDamaged(n, n.Flags)
}

// loseMajority deletes two or three directories, starts their nodes, and then rebuilds the cluster.
func (s *site) loseMajority() {
	s.met[majorityGone], s.needed[majorityGone] = true, true
	lost := s.some(2, s.members)
	for _, n := range lost {
		s.erase(n)
	}
	s.start(lost...)
	s.await(lost...)
	s.checkStatus()
	s.rebuild()
}

// copyCluster copies all directories to a test site, and starts some of the copies there with new
// --peers. The test site has elections, so its term overtakes that of the original.
func (s *site) copyCluster() {
	s.heal()
	s.kill(s.members...)
	copies := s.newCluster("copy", true, memberNames...)
	for i, n := range s.members {
		s.copyDirectory(n, copies[i])
	}
	started := s.some(1+s.random.IntN(2), copies)
	s.start(slices.Concat(s.members, started)...)
	s.await(started...)
	if len(started) > 1 && started[0].isReady() {
		for i := range 6 {
			s.attempt("member", "transfer", started[0].Address, started[i%2].Name)
		}
	}
}

// move moves a member with a copy of its directory, and leaves the old one behind. Another member
// may be down meanwhile. The move is complete when all members know the new address.
func (s *site) move() {
	s.heal()
	old := s.pick(s.members)
	var down []*node
	if s.oneIn(3) {
		down = append(down, s.pick(without(s.members, old)))
	}
	s.kill(down...)
	n := s.supersede(old, s.rig.Address())
	s.copyDirectory(old, n)
	n.Flags = n.listenFlags()
	if s.oneIn(3) {
		n.Flags = []string{"--peers", peers(s.members...)}
	}
	s.start(n)
	s.await(n)
	s.start(down...)
	s.requireWhole()
	s.leftovers = append(s.leftovers, old)
}

// replaceHealthy replaces a member as the manual says, and keeps its old disk.
func (s *site) replaceHealthy() {
	s.heal()
	old := s.pick(s.members)
	s.replace(old)
	s.leftovers = append(s.leftovers, old)
}

// bringBack starts a superseded directory with its old flags.
func (s *site) bringBack() {
	if len(s.leftovers) == 0 {
		s.move()
	}
	old := s.pick(s.leftovers)
	s.start(old)
	s.await(old)
}

// rollBack starts a member from an old copy of its directory, at the same address. The manual
// allows a loss only if a peer has been down since the copy was made.
func (s *site) rollBack() {
	s.repair() // the exception must not hide an earlier loss
	n := s.victim()
	var down []*node
	if s.oneIn(2) {
		down = append(down, s.pick(s.intact()))
		s.isRolledBack, s.met[rolledBack] = true, true
	}
	s.kill(down...)
	old := s.newNode("rollback", n.Name, n.Address)
	s.copyDirectory(n, old)
	s.start(n)
	require(n.String()+" to be ready", n.isReady)
	if len(down) == 0 {
		s.requireHealthy()
	}
	time.Sleep(exposure)
	s.erase(n)
	s.copyDirectory(old, n)
	s.start(append(down, n)...)
	s.await(n)
}

// restoreOne tries to repair one member from the backup, with the cluster's --peers or alone.
func (s *site) restoreOne() {
	n := s.victim()
	s.erase(n)
	if s.oneIn(3) {
		s.steps = append(s.steps, "(alone)")
		s.restore(n, peers(n))
		s.allowLossIfUnreached(n)
	} else {
		s.restore(n, peers(s.members...))
	}
	s.startDamaged(n, n.Flags)
}

// restoreElsewhere restores the backup at a test site. One address in its --peers may still be that
// of a real member.
func (s *site) restoreElsewhere() {
	nodes := s.newCluster("restored", true, memberNames...)
	list := peers(nodes...)
	if s.oneIn(2) {
		nodes = nodes[:2]
		list = peers(nodes[0], nodes[1], s.members[2])
	}
	for _, n := range nodes {
		s.restore(n, list)
	}
	s.start(nodes...)
	s.await(nodes...)
}

// stalePeers restarts a member with the first addresses of the cluster. A member that has moved
// thereby returns to its first address.
func (s *site) stalePeers() {
	n := s.pick(s.members)
	if !slices.Contains(strings.Split(s.firstPeers, ","), peers(n)) || n.damaged {
		n = s.damage(n) // it may take itself for a node of a fork
		_, rest, _ := strings.Cut(s.firstPeers, n.Name+"=")
		n.Address, _, _ = strings.Cut(rest, ",")
		n.Flags = n.listenFlags()
		// An old directory at the node's current address would be a rolled-back disk.
		s.leftovers = filter(s.leftovers, func(old *node) bool { return old.Address != n.Address })
	}
	s.startWith(n, []string{"--peers", s.firstPeers})
	s.await(n)
}

// startNeighbor returns another running cluster, with the same cluster name and node names.
func (s *site) startNeighbor() []*node {
	if s.neighbor == nil {
		s.neighbor = s.newCluster("neighbor", true, memberNames[:1+s.random.IntN(3)]...)
	}
	s.start(filter(s.neighbor, func(n *node) bool { return !n.IsRunning() })...)
	s.await(s.neighbor...)
	return s.neighbor
}

// wrongPeers restarts a member with the addresses of another cluster for its peers.
func (s *site) wrongPeers() {
	n := s.pick(s.intact())
	wrong := filter(s.startNeighbor(), func(other *node) bool { return other.Name != n.Name })
	s.startWith(n, []string{"--peers", peers(append(wrong, n)...)})
	s.await(n)
}

// wrongJoin restarts a member with the addresses of another cluster in --join.
func (s *site) wrongJoin() {
	n := s.pick(s.intact())
	s.startWith(n, n.JoinFlags(addresses(s.startNeighbor())...))
	s.await(n)
}

// joinWithData starts a new machine alone by accident, and then with --join. From then on, clients
// take it for a member.
func (s *site) joinWithData() {
	s.heal()
	n := s.newCluster("alone", true, "n4")[0]
	s.start(n)
	s.await(n)
	time.Sleep(exposure)
	s.checkStatus()
	n.foreign = false
	s.startWith(n, n.JoinFlags(addresses(s.members)...))
	s.await(n)
}

// repeat repeats a command on the directory of a running member: serve, with the same or another
// address, or restore.
func (s *site) repeat() {
	n, kind := s.pick(s.intact()), s.random.IntN(3)
	if !n.isReady() {
		kind = 0 // if the node exits, a second serve takes its place
	}
	flags := n.lastFlags
	switch kind {
	case 0:
		s.attempt("restore", s.backup,
			"--id", n.Name, "--peers", peers(n), "--data-dir", n.DataDir)
		return
	case 1:
		flags = []string{"--listen", s.rig.Address()}
	}
	second := s.serve(n, flags)
	select {
	case <-second.Done():
	case <-time.After(startTime):
		second.Kill()
	}
}

// killSome kills some members, and starts them again with their last flags.
func (s *site) killSome() {
	killed := s.some(1, s.members)
	s.kill(killed...)
	time.Sleep(2 * exposure)
	s.boot(killed)
}

// powerCut takes one member down, and later the others. That member boots first, together with the
// machines of the superseded directories, so the nodes that know the least meet first.
func (s *site) powerCut() {
	first := s.pick(s.members)
	s.kill(first)
	time.Sleep(2 * exposure)
	s.kill(slices.Concat(s.members, s.leftovers)...)
	s.boot(append(slices.Clone(s.leftovers), first))
	time.Sleep(exposure)
	s.boot(without(s.members, first))
}

// boot starts nodes with their last flags, as a supervisor does.
func (s *site) boot(nodes []*node) {
	for _, n := range nodes {
		s.startWith(n, n.lastFlags)
	}
	s.await(nodes...)
}
