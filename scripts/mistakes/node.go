package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"maelraft/scripts/rig"
)

// writeInterval is the pause between the writes to one node.
const writeInterval = 100 * time.Millisecond

// snapshotEntries keeps the log short, so that nodes also exchange snapshots.
const snapshotEntries = 40

// node is a data directory, with the address and the flags that an operator uses for it.
type node struct {
	*rig.Node          // its Flags are the configured ones
	lastFlags []string // of its last start, which may have been a mistake

	foreign   bool       // its clients know that it is not of the real cluster
	damaged   bool       // a mistake has changed the directory, so the member must be replaced
	fresh     bool       // the directory is empty or restored, and no node has run in it
	removed   bool       // by member remove
	exception *exception // why the writes that it acknowledges may be lost

	origin *origin
	loaded chan struct{} // closed when the load on the process has ended
}

func (n *node) runsAsConfigured() bool {
	return n.IsRunning() && slices.Equal(n.Flags, n.lastFlags)
}

var prober = &http.Client{Transport: &http.Transport{}, Timeout: 2 * time.Second}

func (n *node) isReady() bool {
	if !n.IsRunning() {
		return false
	}
	response, err := prober.Get("http://" + n.Address + "/readyz")
	return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
}

// listenFlags returns the flags of a node that needs neither --peers nor --join.
func (n *node) listenFlags() []string { return []string{"--listen", n.Address} }

func filter(nodes []*node, keep func(*node) bool) []*node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return !keep(n) })
}

func without(nodes []*node, omit ...*node) []*node {
	return filter(nodes, func(n *node) bool { return !slices.Contains(omit, n) })
}

func cluster(nodes []*node) (c rig.Cluster) {
	for _, n := range nodes {
		c = append(c, n.Node)
	}
	return c
}

func addresses(nodes []*node) []string { return cluster(nodes).Addresses() }

// peers returns the value of --peers for nodes.
func peers(nodes ...*node) string { return cluster(nodes).Peers() }

// newNode returns a node whose directory does not exist yet. The kind names the directory.
func (s *site) newNode(kind, name, address string) *node {
	config := rig.Config{
		Program: s.program, DataDir: fmt.Sprint(kind, len(s.all)),
		NodeFlags: []string{"--snapshot-entries", strconv.Itoa(snapshotEntries)},
	}
	if s.isBuiltIn { // one read returns a set's whole state
		config.NodeFlags = append(config.NodeFlags, "--workload", "g-set")
	}
	n := &node{Node: s.rig.NewNode(config, name, address)}
	s.all = append(s.all, n)
	return n
}

// newCluster returns nodes at new addresses, which are configured with each other as --peers.
func (s *site) newCluster(kind string, foreign bool, names ...string) (nodes []*node) {
	for _, name := range names {
		n := s.newNode(kind, name, s.rig.Address())
		n.foreign = foreign
		nodes = append(nodes, n)
	}
	cluster(nodes).SetPeers()
	return nodes
}

func (s *site) copyDirectory(from, to *node) {
	s.note("copy %s to %s", from, to)
	must(os.CopyFS(to.Dir(), os.DirFS(from.Dir())))
}

// serve starts a process, whose log is named after the node's directory.
func (s *site) serve(n *node, flags []string) *rig.Process {
	s.note("%s serve %s %s", filepath.Base(n.Program), n,
		strings.Join(slices.Concat(flags, s.nodeFlags), " "))
	cmd := s.rig.Command(append(n.ServeCommand(flags...), s.nodeFlags...)...)
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1") // an idle node then needs less CPU time
	process, err := s.rig.Start(n.DataDir+"-"+n.Name, cmd)
	must(err)
	s.watched = append(s.watched, process)
	return process
}

// startWith starts a node and its load, in place of whatever runs at its address.
func (s *site) startWith(n *node, flags []string) {
	s.kill(filter(s.all, func(other *node) bool { return other.Address == n.Address })...)
	process, loaded := s.serve(n, flags), make(chan struct{})
	o, address := &origin{n.String(), n.foreign, n.exception}, n.Address
	n.Process, n.origin, n.loaded, n.lastFlags, n.fresh = process, o, loaded, flags, false
	go whileRunning(process, compareInterval, func() { s.compare(address) })
	go func() {
		defer close(loaded)
		whileRunning(process, writeInterval, func() {
			if s.clients.TryRLock() {
				s.write(address, o)
				s.clients.RUnlock()
			}
		})
	}()
}

// whileRunning calls f after each interval, until a process exits.
func whileRunning(process *rig.Process, interval time.Duration, f func()) {
	for {
		select {
		case <-process.Done():
			return
		case <-time.After(interval):
			f()
		}
	}
}

// stopClients pauses the load, and waits for its last replies.
func (s *site) stopClients() (resume func()) {
	s.note("stop the clients")
	s.clients.Lock()
	return s.clients.Unlock
}

// start starts nodes with their configured flags.
func (s *site) start(nodes ...*node) {
	for _, n := range nodes {
		s.startWith(n, n.Flags)
	}
}

// await gives started nodes the time to become ready or to exit. They need not do either.
func (s *site) await(nodes ...*node) {
	isStarting := func(n *node) bool { return n.IsRunning() && !n.isReady() }
	within(startTime, func() bool { return !slices.ContainsFunc(nodes, isStarting) })
	for _, n := range nodes {
		if !n.IsRunning() {
			s.note("%s has exited", n)
		}
	}
}

// kill kills nodes, and waits for their load, so that no write reaches a later process.
func (s *site) kill(nodes ...*node) {
	for _, n := range nodes {
		if n.IsRunning() {
			s.note("kill %s", n)
			n.Kill()
		}
		if n.loaded != nil {
			<-n.loaded
		}
	}
}

// write adds a new number to the set at an address, and reports whether that was acknowledged.
func (s *site) write(address string, o *origin) (number int, acknowledged bool) {
	number = s.ledger.next(o)
	if s.rig.Client.Ask(address, rig.Request{"type": "add", "element": number}).Type != "add_ok" {
		return number, false
	}
	s.ledger.acknowledge(number)
	return number, true
}

// readEventually returns the set at a node that has to serve.
func (s *site) readEventually(n *node) (state map[int]bool) {
	require("a read at "+n.String(), func() bool {
		state = s.read(n)
		return state != nil
	})
	return state
}

// read returns the set at a node, or nil if the node does not serve.
func (s *site) read(n *node) map[int]bool {
	reply := s.rig.Client.Ask(n.Address, rig.Request{"type": "read"})
	if reply.Type != "read_ok" {
		return nil
	}
	state := map[int]bool{}
	elements, _ := reply.Value.([]any)
	for _, element := range elements {
		number, ok := element.(float64)
		if !ok {
			number = -1 // no write has this number
		}
		state[int(number)] = true
	}
	return state
}
