package main

import (
	"fmt"
	"sync"
)

// checkWrites checks the state at each member against the first count acknowledged writes.
func (s *site) checkWrites(count int) {
	for _, n := range s.members {
		used, f := s.ledger.check(s.readEventually(n), count)
		for _, e := range used {
			s.needed[e] = true
		}
		if f != nil {
			fail(f.verdict, "%s: %s", n, f.text)
		}
	}
}

// checkStatus fails the seed if status finds nothing wrong with addresses that serve different
// clusters. A node may start or stop serving at any time, so it takes two such findings in a row.
func (s *site) checkStatus() {
	if s.wrongStatus != nil {
		return
	}
	var out, split string
	for range 2 {
		live := filter(s.all, (*node).IsRunning)
		if len(live) < 2 {
			return
		}
		var err error
		if out, _, err = s.status(live); err != nil {
			return
		}
		if split = s.findSplit(live); split == "" {
			return
		}
	}
	s.note("status exits with 0:\n%s", out)
	s.wrongStatus = &failure{verdictStatus, split + ", and status exits with 0"}
}

// findSplit writes and then reads at each node. It describes a read that misses one of these
// writes, or returns "".
func (s *site) findSplit(nodes []*node) string {
	numbers, acknowledged := make([]int, len(nodes)), make([]bool, len(nodes))
	states := make([]map[int]bool, len(nodes))
	var requests sync.WaitGroup
	for i, n := range nodes {
		requests.Go(func() { numbers[i], acknowledged[i] = s.write(n.Address, n.origin) })
	}
	requests.Wait()
	for i, n := range nodes {
		requests.Go(func() { states[i] = s.read(n) })
	}
	requests.Wait()
	for i, writer := range nodes {
		for j, reader := range nodes {
			if acknowledged[i] && states[j] != nil && !states[j][numbers[i]] {
				return fmt.Sprintf("%s and %s serve different clusters", writer, reader)
			}
		}
	}
	return ""
}
