package systemtest

import (
	"encoding/json"
	"slices"
	"strconv"
	"sync"

	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/workload/kafka"
	"maelraft/internal/bench/workload/linkv"
	"maelraft/internal/bench/workload/txn"
)

// amnesia says what a node forgets when it is killed.
type amnesia string

const (
	forgetsNothing    amnesia = "nothing"
	forgetsEverything amnesia = "everything"
	forgetsLastWrite  amnesia = "last write"
	forgetsLastCommit amnesia = "last commit" // of offsets, in kafka
)

// lossyDisk is the storage of a node. It holds the updates that the node has acknowledged.
type lossyDisk struct {
	forgets amnesia

	mu      sync.Mutex
	updates []letter
	lost    []letter
}

// recover returns the updates that survive a restart.
func (d *lossyDisk) recover() []letter {
	d.mu.Lock()
	defer d.mu.Unlock()
	from, to := 0, 0 // the updates that are lost
	switch d.forgets {
	case forgetsEverything:
		to = len(d.updates)
	case forgetsLastWrite:
		from, to = max(len(d.updates)-1, 0), len(d.updates)
	case forgetsLastCommit:
		for i, m := range d.updates {
			if m.kind() == "commit_offsets" {
				from, to = i, i+1
			}
		}
	}
	d.lost = append(d.lost, d.updates[from:to]...)
	d.updates = slices.Delete(d.updates, from, to)
	return slices.Clone(d.updates)
}

func (d *lossyDisk) store(update letter) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.updates = append(d.updates, update)
}

// hasLostAcknowledged reports whether a client has received the reply to a lost update. The kill
// may have dropped that reply. A write that a correct node may have overwritten does not count.
func (d *lossyDisk) hasLostAcknowledged(h *history.History) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.ContainsFunc(d.lost, func(m letter) bool {
		client, id := m.src, m.int("msg_id")
		if origin := m.body.Get("origin"); origin.Exists() {
			client, id = origin.Str, m.int("origin_id")
		}
		for _, op := range slices.Backward(h.Ops) {
			if op.Client == client && op.MsgID <= id { // a commit is the second request of a poll
				return op.Outcome == history.OK && !isRaced(h, op)
			}
		}
		return false
	})
}

// isRaced reports whether a concurrent operation has also written each register or committed offset
// that an operation writes. No history shows the loss of such a write: it may have come first.
func isRaced(h *history.History, op *history.Op) bool {
	var raced []int
	for _, other := range h.Ops {
		overlaps := other != op && !other.Before(op) && !op.Before(other)
		if overlaps && other.Outcome == history.OK {
			raced = append(raced, overwrittenKeys(other)...)
		}
	}
	keys := overwrittenKeys(op)
	isSafe := func(key int) bool { return !slices.Contains(raced, key) }
	if _, isPoll := op.Operation.(*kafka.Poll); isPoll { // its other keys may repeat older commits
		return slices.ContainsFunc(keys, func(key int) bool { return !isSafe(key) })
	}
	return len(keys) > 0 && !slices.ContainsFunc(keys, isSafe)
}

func overwrittenKeys(op *history.Op) (keys []int) {
	switch o := op.Operation.(type) {
	case *linkv.Write:
		keys = append(keys, o.Key)
	case *kafka.Poll:
		for name, messages := range o.Messages {
			if key, err := strconv.Atoi(name); err == nil && len(messages) > 0 {
				keys = append(keys, key)
			}
		}
	case *txn.Transaction:
		for _, m := range o.MicroOps {
			if m.F == isolation.Write {
				keys = append(keys, m.Key)
			}
		}
	}
	return keys
}

// serving returns a node of a workload. n0 serves every request from its disk, and the other nodes
// relay theirs to it.
func (d *lossyDisk) serving(workload string) func(*sketch) {
	return func(n *sketch) {
		state := fields{}
		serve := func(m letter) {
			body := payloadOf(m)
			body["origin"], body["origin_id"] = m.src, m.int("msg_id")
			n.call("n0", m.kind(), body, func(r letter) { n.answer(m, r.kind(), payloadOf(r)) })
		}
		if n.id == "n0" {
			for _, m := range d.recover() {
				execute(workload, state, m)
			}
			serve = func(m letter) {
				reply, isUpdate := execute(workload, state, m)
				if isUpdate {
					d.store(m)
				}
				n.okOrFail(m, reply)
			}
		}
		for _, kind := range slices.Concat(stateRequests, []string{"write", "cas"}) {
			n.on[kind] = serve
		}
	}
}

// okOrFail sends a reply of execute.
func (n *sketch) okOrFail(to letter, reply fields) {
	if code, failed := reply["code"].(int); failed {
		n.fail(to, code)
	} else {
		n.ok(to, reply)
	}
}

// execute applies a request of any workload to a state. In lin-kv and in counters, an update counts
// even if it leaves the value as it was.
func execute(workload string, state fields, m letter) (reply fields, isUpdate bool) {
	n := &sketch{}
	switch workload {
	case options.LinKV:
		return executeOnRegister(state, m)
	case "g-counter", "pn-counter":
		sum, _ := state["sum"].(int)
		if m.kind() == "read" {
			return fields{"value": sum}, false
		}
		state["sum"] = sum + m.int("delta")
		return nil, true
	case "broadcast":
		n.neighbors = []string{}
	}
	if m.kind() == "commit_offsets" {
		return nil, commitHighest(n, state, m)
	}
	before, _ := json.Marshal(state)
	reply = n.applyTo(state, m)
	after, _ := json.Marshal(state)
	return reply, string(before) != string(after)
}

func executeOnRegister(state fields, m letter) (reply fields, isUpdate bool) {
	key := m.body.Get("key").Raw
	value, exists := state[key]
	switch {
	case m.kind() == "write":
		state[key] = m.int("value")
	case !exists:
		return fields{"code": 20}, false
	case m.kind() == "read":
		return fields{"value": value}, false
	case value != m.int("from"):
		return fields{"code": 22}, false
	default:
		state[key] = m.int("to")
	}
	return nil, true
}

// commitHighest stores a commit, and reports whether a client would now start further on.
func commitHighest(n *sketch, state fields, m letter) (advances bool) {
	for key, offset := range m.body.Get("offsets").Map() {
		if highest, _ := state["highest "+key].(int64); offset.Int() > highest {
			state["highest "+key] = offset.Int()
			advances = true
		}
	}
	n.applyTo(state, m)
	return advances
}
