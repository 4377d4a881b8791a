package systemtest

import (
	"maps"
	"slices"
	"time"

	"github.com/tidwall/gjson"
)

// This file has the nodes that only TestCatalog runs.

// mendedSketch returns a node without its mistake.
func mendedSketch(node func(*sketch)) func(*sketch) { return mistake{node: node}.mended().node }

// withSentinel has a message that no client has sent.
var withSentinel = flooding(func(s *setNode) { s.has = []int{-1} })

// rebuilding acknowledges and drops the messages that arrive soon after the topology.
var rebuilding = flooding(func(s *setNode) {
	broadcast := s.on["broadcast"]
	s.on["broadcast"] = func(m letter) { s.ok(m, nil) }
	s.after(300*time.Millisecond, func() { s.on["broadcast"] = broadcast })
})

// growingSet is sharingSet for g-set.
func growingSet(change func(*setNode)) func(*sketch) {
	return sharingSet(func(s *setNode) {
		s.on["read"] = func(m letter) { s.ok(m, fields{"value": s.has}) }
		s.on["add"] = func(m letter) { s.add(m.int("element"), m.src) }
		change(s)
		s.acknowledge("add")
	})
}

var (
	setInMemory = growingSet(func(*setNode) {})
	setAsList   = growingSet(func(s *setNode) {
		s.on["add"] = func(m letter) { s.has = append(s.has, m.int("element")) }
	})
	setWithDeafNode = growingSet(func(s *setNode) {
		if s.id == "n2" {
			delete(s.on, "state")
		}
	})
)

// restartableCounter is counterInSeqKV with numbers that do not start over. Otherwise the write
// before a read could repeat the last value from before a kill, and so change nothing.
var restartableCounter = inService("seq-kv", func(c *storedCounter) {
	c.lastID = int(time.Now().UnixMicro() % 1e9)
})

var (
	objectIDs = generating(func(n *sketch, _ letter, count int) any {
		return fields{"id": n.named(count)}
	})
	oneNullID = generating(func(n *sketch, _ letter, count int) any {
		if n.named(count) == "n0-1" {
			return nil
		}
		return n.named(count)
	})
)

// resendingLog stores every fifth message twice, like a node that retries after a timeout.
var resendingLog = logging(func(l *logNode) {
	l.on["send"] = func(m letter) {
		if m.int("msg")%5 == 0 {
			l.store(m)
		}
		l.ok(m, fields{"offset": l.store(m)})
	}
})

// earlyOffsets acknowledges each message at once, but polls lack the even ones for 100 ms.
var earlyOffsets = logging(func(l *logNode) {
	hidden := map[int]bool{} // in all keys
	l.on["send"] = func(m letter) {
		message := m.int("msg")
		hidden[message] = message%2 == 0
		l.after(100*time.Millisecond, func() { delete(hidden, message) })
		l.ok(m, fields{"offset": l.store(m)})
	}
	l.encode = func(msgs map[string][][]int) any {
		for key, pairs := range msgs {
			msgs[key] = slices.DeleteFunc(pairs, func(pair []int) bool { return hidden[pair[1]] })
		}
		return withoutEmptyKeys(msgs)
	}
})

// encodingPolls returns a log that encodes the messages of a poll in its own way.
func encodingPolls(encode func(msgs map[string][][]int) any) func(*sketch) {
	return logging(func(l *logNode) { l.encode = encode })
}

var (
	nullLists  = encodingPolls(func(msgs map[string][][]int) any { return msgs })
	emptyLists = encodingPolls(func(msgs map[string][][]int) any {
		for key, pairs := range msgs {
			msgs[key] = append([][]int{}, pairs...)
		}
		return msgs
	})
	nullMaps = encodingPolls(func(msgs map[string][][]int) any {
		if found := withoutEmptyKeys(msgs); len(msgs) > 0 {
			return found
		}
		return nil
	})
)

// unreplicated keeps its registers to itself.
var unreplicated = replicated(true, func(*sketch, []gjson.Result) {})

func isWrite(op gjson.Result) bool { return op.Get("0").Str != "r" }

// laggingLists serves transactions that only read from a copy, which it refreshes periodically.
func laggingLists(n *sketch) {
	current, copied := lists{}, lists{}
	n.every(200*time.Millisecond, func() { copied = maps.Clone(current) })
	n.on["txn"] = func(m letter) {
		txn, l := m.body.Get("txn").Array(), copied
		if slices.ContainsFunc(txn, isWrite) {
			l = current
		}
		n.ok(m, fields{"txn": l.execute(txn, l, false)})
	}
}

// onSnapshots returns a node that runs each transaction on a snapshot. It aborts the transaction if
// another one has changed a key that it writes. Mended, it also checks the keys that are read.
func onSnapshots(registers bool) func(*sketch) {
	return func(n *sketch) {
		current := lists{}
		n.on["txn"] = func(m letter) {
			txn, snapshot := m.body.Get("txn").Array(), maps.Clone(current)
			conflicts := func(op gjson.Result) bool {
				key := int(op.Get("1").Int())
				return (isWrite(op) || n.mended) && len(current[key]) != len(snapshot[key])
			}
			n.after(20*time.Millisecond, func() {
				if slices.ContainsFunc(txn, conflicts) {
					n.fail(m, 30)
					return
				}
				current.execute(txn, current, registers)
				n.ok(m, fields{"txn": snapshot.execute(txn, snapshot, registers)})
			})
		}
	}
}
