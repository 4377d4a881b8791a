package bench

import (
	"maps"
	"reflect"
	"slices"
	"strconv"

	"maelraft/internal/bench/options"
)

// This file applies the operations of a drawnHistory to its cluster.

// apply lets an operation take effect, and sets its result or its cause of failure.
func (h *drawnHistory) apply(c *drawnCall) {
	c.isApplied = true
	errs := h.isFaulty && h.IntN(3) == 0
	switch {
	case h.workload == "echo" && errs:
		c.result = payload(0)
	case h.workload == "echo":
	case h.workload == "unique-ids":
		if !errs {
			h.updates = append(h.updates, 0)
		}
		c.result = payload(len(h.updates))
	case h.workload == options.LinKV:
		h.applyAccess(c, errs)
	case h.workload == "kafka":
		h.applyToLogs(c, errs)
	case options.IsTransactional(h.workload):
		h.applyTransaction(c, errs)
	case c.f == "read":
		c.result = h.readReplica(h.nodes[c.thread])
	case !errs:
		h.updates = append(h.updates, c.argument.(int))
	}
}

// readReplica returns the set or the counter of a node, which lags during the load.
func (h *drawnHistory) readReplica(node string) any {
	h.known[node] += h.IntN(len(h.updates) - h.known[node] + 1)
	if h.isFinal {
		h.known[node] = len(h.updates)
	}
	elements, sum := anyOrder{}, 0
	for _, n := range h.updates[:h.known[node]] {
		elements, sum = append(elements, n), sum+n
	}
	if h.workload == "broadcast" || h.workload == "g-set" {
		return elements
	}
	return sum
}

func (h *drawnHistory) applyAccess(c *drawnCall, errs bool) {
	name, value := c.argument.([]any)[0], c.argument.([]any)[1]
	key, _ := name.(int)
	if name == "ключ1" {
		key = 1
	}
	old := h.registers[key]
	if c.f == "cas" {
		if !reflect.DeepEqual(old, value.([]any)[0]) {
			c.cause = "precondition-failed"
			return
		}
		value = value.([]any)[1]
	}
	switch {
	case c.f == "read" && old == nil && h.origin != fromJepsen:
		c.cause = "key-does-not-exist"
	case c.f == "read":
		c.result = []any{name, old}
	case !errs:
		h.registers[key] = value
	}
}

func (h *drawnHistory) applyTransaction(c *drawnCall, errs bool) {
	lists, registers := maps.Clone(h.lists), maps.Clone(h.registers)
	var result []any
	for _, m := range c.argument.([]any) {
		f, key, value := m.([]any)[0], m.([]any)[1].(int), m.([]any)[2]
		switch f {
		case "append":
			lists[key] = append(slices.Clone(lists[key]), value)
			registers[key] = lists[key]
		case "w":
			registers[key] = value
		default:
			value = registers[key]
		}
		result = append(result, []any{f, key, value})
	}
	if c.result = result; !errs {
		h.lists, h.registers = lists, registers
	}
}

func (h *drawnHistory) applyToLogs(c *drawnCall, errs bool) {
	process := h.processes[c.thread]
	switch c.f {
	case "send":
		m := c.argument.([]any)[0].([]any)
		key, _ := strconv.Atoi(m[1].(string))
		pair := []any{len(h.lists[key]), m[2]}
		if c.result = []any{[]any{"send", m[1], pair}}; !errs {
			h.lists[key] = append(h.lists[key], pair)
		}
	case "assign":
		if h.positions[process] == nil {
			h.positions[process] = map[int]int{0: 0, 1: 0}
		}
	case "poll":
		c.result = []any{[]any{"poll", h.poll(h.positions[process])}}
	case "list-committed":
		c.result = map[string]any{"keys": []any{"0", "1"}, "offsets": maps.Clone(h.committed)}
	case "read-to-end":
		polls := []any{h.poll(map[int]int{0: 0, 1: 0}), map[string]any{}}
		c.result = map[string]any{"keys": []any{"0", "1"}, "polls": polls}
	}
}

// poll returns the messages from the positions on, and advances and commits those.
func (h *drawnHistory) poll(positions map[int]int) map[string]any {
	messages := map[string]any{}
	for key, from := range positions {
		if name, log := strconv.Itoa(key), h.lists[key]; from < len(log) {
			messages[name], positions[key] = log[from:], len(log)
			if !h.isFinal {
				h.committed[name] = len(log) - 1
			}
		}
	}
	return messages
}
