package maelstrom

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"maelraft/internal/testkit/simfs"
	"maelraft/maelstrom/internal/backend"
)

// swarmFault is a fault of the cluster or of one node. Its function returns when it is over.
type swarmFault struct {
	name    string
	cluster func(*swarm, *swarmRand)
	node    func(*swarmProcess, *swarmRand)
}

var swarmFaults = []swarmFault{
	{name: "partition", cluster: (*swarm).partition},
	{name: "cut-link", cluster: (*swarm).cutLink},
	{name: "slow", cluster: (*swarm).slowDown},
	{name: "kill-all", cluster: (*swarm).killAll},
	{name: "burst", cluster: (*swarm).burst},
	{name: "members", cluster: adminRequest(
		"add_voter", "add_learner", "promote", "remove", "replace")},
	{name: "witness", cluster: adminRequest("add_witness")},
	{name: "transfer", cluster: adminRequest("transfer")},

	{name: "kill", node: func(p *swarmProcess, _ *swarmRand) { p.Kill() }},
	{name: "terminate", node: (*swarmProcess).shutDown},
	{name: "pause", node: (*swarmProcess).pause},
	{name: "kill-in-io", node: diskFailure(simfs.ErrCrash)},
	{name: "disk-error", node: diskFailure(errSwarmDisk)},
	{name: "disk-hang", node: (*swarmProcess).hangDisk},
	{name: "disk-full", node: (*swarmProcess).fillDisk},

	// These have no schedule. They change what the named method does.
	{name: "power-loss"}, // restart
	{name: "loss"},       // disturb
	{name: "duplicate"},  // disturb
	{name: "reorder"},    // disturb
	{name: "reencode"},   // reencode
	{name: "large"},      // encodeValue
	{name: "retry"},      // runClient
}

var errSwarmDisk = errors.New("injected disk error")

func parseFaults(list string) ([]string, error) {
	names := strings.FieldsFunc(list, func(c rune) bool { return c == ',' })
	for _, name := range names {
		if !slices.ContainsFunc(swarmFaults, func(f swarmFault) bool { return f.name == name }) {
			return nil, fmt.Errorf("unknown fault %q", name)
		}
	}
	return names, nil
}

// runFaults runs the clients under the plan's faults. Afterward, all nodes and links are up.
func (s *swarm) runFaults(r *swarmRand) {
	s.faultsEnd.Store(s.now() + s.FaultSpan)
	var nodeFaults []swarmFault
	for _, f := range swarmFaults {
		switch r := r.fork(); {
		case f.node != nil:
			nodeFaults = append(nodeFaults, f)
		case f.cluster != nil && s.has(f.name):
			s.actors.Go(func() {
				for s.waitUpTo(r, 2*s.FaultInterval) {
					f.cluster(s, r)
				}
			})
		}
	}
	for _, name := range s.names {
		r := r.fork()
		s.actors.Go(func() { s.runNodeNemesis(name, nodeFaults, r) })
	}
	for i := range s.Clients {
		r := r.fork()
		s.actors.Go(func() { s.runClient(fmt.Sprint("c", i), r) })
	}
	s.actors.Wait()
}

func (s *swarm) faultsAreOn() bool { return s.now() < s.faultsEnd.Load() }

// waitUpTo waits for a random time, or to the end of the faults. It reports whether they go on.
func (s *swarm) waitUpTo(r *swarmRand, limit time.Duration) bool {
	time.Sleep(min(r.upTo(limit), s.faultsEnd.Load()-s.now()))
	return s.faultsAreOn()
}

// runNodeNemesis injects one fault at a time into a node, and restarts it when it has ended.
func (s *swarm) runNodeNemesis(name string, faults []swarmFault, r *swarmRand) {
	for s.faultsAreOn() {
		p, f := s.process(name), oneOf(r, faults...)
		wait := r.upTo(s.FaultInterval * time.Duration(s.Nodes))
		select {
		case <-p.Ended():
		case <-time.After(min(wait, s.faultsEnd.Load()-s.now())):
			if s.has(f.name) && s.faultsAreOn() && p.node.Load() != nil {
				s.record("FAULT %s %s", f.name, name)
				f.node(p, r)
			}
		}
		if p.IsDead() {
			p.restart(r)
		}
	}
}

func (p *swarmProcess) restart(r *swarmRand) {
	<-p.Ended()
	fs := p.disk.fs
	if p.has("power-loss") && !r.oneIn(4) {
		p.record("FAULT power-loss %s", p.Name)
		images := fs.Left() // the first has only what was synced
		fs = simfs.New(oneOf(r, images[0], oneOf(r, images...)))
	}
	p.waitUpTo(r, oneOf(r, p.FaultInterval/20, p.FaultInterval))
	p.start(p.Name, fs, r)
}

func (s *swarm) partition(r *swarmRand) {
	leader, side := s.leader().Name, r.subset(s.names)
	heal := s.cut(oneOf(r,
		isolate(leader),
		func(_, to string) bool { return to == leader },
		func(from, to string) bool { return slices.Contains(side, from) != slices.Contains(side, to) },
		func(_, _ string) bool { return r.oneIn(3) }))
	s.waitUpTo(r, 3*s.FaultInterval)
	heal()
}

func (s *swarm) cutLink(r *swarmRand) {
	heal := s.cut(separate(oneOf(r, s.leader().Name, oneOf(r, s.names...)), oneOf(r, s.names...)))
	s.waitUpTo(r, 3*s.FaultInterval)
	heal()
}

func (s *swarm) slowDown(r *swarmRand) {
	if r.oneIn(3) {
		s.setLatency(s.Latency + r.upTo(time.Second))
		s.waitUpTo(r, 2*s.FaultInterval)
		s.setLatency(s.Latency)
	}
}

func (s *swarm) killAll(r *swarmRand) {
	if r.oneIn(8) {
		s.record("FAULT kill-all")
		for _, name := range s.names {
			s.process(name).Kill()
		}
	}
}

// burst makes the cluster busy about once in a run, so that it leaves out redundant messages.
func (s *swarm) burst(r *swarmRand) {
	if r.upTo(s.FaultSpan) > s.FaultInterval {
		return
	}
	for range 200 {
		op := swarmOp{typ: "create", key: s.newKey(), to: "once"}
		node, delay := oneOf(r, s.names...), r.upTo(80*time.Millisecond)
		s.actors.Go(func() {
			time.Sleep(delay)
			s.execute("burst", op, node)
		})
	}
}

// adminRequest asks any node for a change of one of the types, sensible or not.
func adminRequest(types ...string) func(*swarm, *swarmRand) {
	return func(s *swarm, r *swarmRand) {
		voters, _ := json.Marshal(r.subset(s.names))
		fields := fmt.Sprintf(`"type":%q,"node":%q,"voters":%s`,
			oneOf(r, types...), oneOf(r, s.names...), voters)
		timeout := backend.ChangeTimeoutFactor * s.ClientTimeout
		reply := s.call(oneOf(r, s.names...), "operator", s.sequence.Add(1), fields, timeout)
		if reply == replyUnknown {
			s.mayChange.Store(true)
		}
	}
}

func (p *swarmProcess) shutDown(*swarmRand) {
	p.Terminate()
	<-p.Ended()
}

func (p *swarmProcess) pause(r *swarmRand) {
	length := r.upTo(p.FaultInterval)
	p.pausedUntil.Store(p.now() + length)
	p.Pause(true) // that also blocks the syncs of its disk
	time.Sleep(length)
	p.Pause(false)
}

func (p *swarmProcess) hangDisk(r *swarmRand) {
	length := r.upTo(max(4*time.Second, p.FaultInterval))
	p.disk.hungUntil.Store(p.now() + length)
	time.Sleep(length)
}

func (p *swarmProcess) fillDisk(r *swarmRand) {
	p.disk.locked(func() { p.disk.isFull = true })
	p.waitUpTo(r, p.FaultInterval)
	p.disk.locked(func() { p.disk.isFull = false })
}

// diskFailure lets one of the disk's next operations fail. A failed node does not exit, so a kill
// follows.
func diskFailure(err error) func(*swarmProcess, *swarmRand) {
	return func(p *swarmProcess, r *swarmRand) {
		p.mayFail.Store(true)
		p.disk.locked(func() { p.disk.failIn, p.disk.failure = 1+r.below(12), err })
		p.waitUpTo(r, p.FaultInterval)
		p.Kill()
	}
}
