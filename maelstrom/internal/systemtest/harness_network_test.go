package systemtest

import (
	"slices"
	"strconv"

	"maelraft/internal/base/jsonl"
)

// This file cuts the links of a cluster, and observes the messages between its nodes.

// isolate cuts all links of a node, or heals them.
func (c *cluster) isolate(id string, cut bool) {
	for _, other := range c.ids {
		c.Cut(id, other, cut)
		c.Cut(other, id, cut)
	}
}

// cutAll cuts every direction for which cut is true, and heals all others.
func (c *cluster) cutAll(cut func(from, to int) bool) {
	for i, from := range c.ids {
		for j, to := range c.ids {
			c.Cut(from, to, i != j && cut(i, j))
		}
	}
}

// none is the argument of cutAll that heals all links.
func none(int, int) bool { return false }

// others returns all nodes but one.
func (c *cluster) others(id string) []string {
	return slices.DeleteFunc(slices.Clone(c.ids), func(other string) bool { return other == id })
}

func quote(name string) string { return strconv.Quote(name) }

// observe is testcluster.Config.Watch.
func (c *cluster) observe(m jsonl.Message, line []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.seen != nil {
		c.seen(m, line)
	}
	if m.Body.Type() == "relay" {
		c.relays++
		from, _ := m.Body.String("from")
		to, _ := m.Body.String("to")
		if from != m.Src || to != m.Dest {
			c.detours++
		}
	}
}

// watch shows all further messages between nodes to seen, one at a time. Nil ends that.
func (c *cluster) watch(seen func(m jsonl.Message, line []byte)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.seen = seen
}

// record collects the lines that other nodes send to a node. The function returns those so far.
func (c *cluster) record(id string) func() []string {
	var lines []string
	c.watch(func(m jsonl.Message, line []byte) {
		if m.Dest == id {
			lines = append(lines, string(line))
		}
	})
	return func() []string {
		c.mu.Lock()
		defer c.mu.Unlock()
		return slices.Clone(lines)
	}
}

// relayed returns how many relays have been sent since its last call, and how many of them took a
// detour.
func (c *cluster) relayed() (relays, detours int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	relays, detours = c.relays, c.detours
	c.relays, c.detours = 0, 0
	return relays, detours
}
