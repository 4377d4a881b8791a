package faults

import (
	"maps"
	"slices"
	"sync"
	"time"

	"maelraft/internal/bench/cluster/members"
)

// This file acts on the processes of a fault's nodes, on all of them at once.

// exitGrace is how long a killed process may delay the nemesis. The nemesis then goes on while the
// process exits, because the network already ignores it. The same time lets the clients record the
// replies that have preceded the kill.
const exitGrace = 2 * time.Millisecond

// together calls act for all nodes concurrently, and waits for it. Concurrent kills and pauses
// share their listings of the system's processes, which take most of their time.
func together(nodes []string, act func(id string)) {
	var wg sync.WaitGroup
	for _, id := range nodes {
		wg.Go(func() { act(id) })
	}
	wg.Wait()
}

// kill disconnects the running nodes that an active fault has just taken down. In the background,
// it kills them, and then damages the disks of all of the fault's nodes. The caller holds mu.
func (n *Nemesis) kill(e *episode, running []string) {
	n.Target.SetWeather(n.weather())
	if n.Killed != nil && (len(running) > 0 || e.Fault != Kill) {
		n.Killed()
	}
	if n.exited == nil {
		n.exited = map[string]chan struct{}{}
	}
	exited, earlier := make(chan struct{}), maps.Clone(n.exited)
	for _, id := range e.Killed {
		n.exited[id], n.paused = exited, without(n.paused, id)
	}
	if e.Fault == PowerCut {
		n.adjustDisks()
	}
	go func() {
		defer close(exited)
		together(e.Killed, func(id string) {
			if slices.Contains(running, id) {
				n.Target.Kill(id)
			} else {
				<-earlier[id]
			}
			n.damage(e, id)
		})
		n.confirm()
	}()
}

// awaitExits waits until the killed processes of some nodes have exited, and reports whether they
// have before the timeout. A nil timeout never expires.
func (n *Nemesis) awaitExits(nodes []string, timeout <-chan time.Time) bool {
	for _, id := range nodes {
		n.mu.Lock()
		exited := n.exited[id]
		n.mu.Unlock()
		if exited == nil || isClosed(exited) {
			continue
		}
		select {
		case <-exited:
		case <-timeout:
			return false
		}
	}
	return true
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// restart starts a process for each of the nodes, and returns those that have one.
func (n *Nemesis) restart(nodes []string) (revived []string) {
	errs := make([]error, len(nodes))
	together(nodes, func(id string) { errs[slices.Index(nodes, id)] = n.Target.Restart(id) })
	for i, id := range nodes {
		if errs[i] != nil {
			n.Fail(errs[i])
			continue
		}
		revived = append(revived, id)
	}
	return revived
}

// pause pauses or resumes nodes according to the active faults. It does not pause a node that has
// not answered init yet, because the init timeout would expire. The caller holds mu.
func (n *Nemesis) pause(nodes ...string) {
	notUp := slices.Concat(n.down(), n.starting)
	for _, id := range nodes {
		n.paused = without(n.paused, id)
		if !slices.Contains(notUp, id) && n.pauseOf(id) != nil {
			n.paused = members.SortedSet(append(n.paused, id))
		}
	}
	n.adjustDisks()
	together(nodes, func(id string) { n.Target.Pause(id, slices.Contains(n.paused, id)) })
}

// pauseOf returns an active fault that pauses a node, or nil.
func (n *Nemesis) pauseOf(id string) *episode {
	for _, e := range n.active {
		if slices.Contains(e.Paused, id) {
			return e
		}
	}
	return nil
}

// confirm reports whether no kill or pause is known to have failed, and otherwise fails the test.
func (n *Nemesis) confirm() bool {
	if n.Confirm == nil {
		return true
	}
	err := n.Confirm()
	if err != nil {
		n.Fail(err)
	}
	return err == nil
}
