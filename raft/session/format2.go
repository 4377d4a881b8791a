package session

import (
	"cmp"
	"container/list"
	"slices"

	"maelraft/raft"
	"maelraft/raft/internal/legacy"
)

// Release 1, whose data directories have format 2, deduplicated by other rules. It kept a
// window of answers for each client, refused ids below that window, and evicted the client that had
// been idle longest.
//
// After an upgrade, one replica finds an old command in its snapshot and another executes it from
// its log. Both must reach the same state. So the migration marks the old commands, and a marked
// command is executed by the old rules, on a table of the old kind. An uncommitted entry keeps its
// mark when it is replicated. All marked commands precede all others in the log.
//
// A new command is looked up in the old table first, so a request that a client repeats across the
// upgrade is not executed twice.

// The default limits of that release.
const (
	oldClients          = 4096
	oldAnswersPerClient = 64
)

// Format2 returns the command marked as one from a log of format 2. The mark is stored in Seen.
// Package wal marks commands that are encoded as JSON; see wal.Format2 for other encodings.
func (c Command[C]) Format2() Command[C] {
	c.Seen = legacy.Mark(c.Seen)
	return c
}

// IsFormat2 reports whether the command is marked as one from a log of format 2.
func (c Command[C]) IsFormat2() bool {
	_, marked := legacy.Unmark(c.Seen)
	return marked
}

// Format2Inner is an Inner whose rules or digest have changed since it wrote data of format 2, as
// those of kv.Store have. Other machines need not implement it.
type Format2Inner[C, R any] interface {
	// ApplyFormat2 executes a marked command by the old rules.
	ApplyFormat2(command C) R
	// DigestFormat2 returns the old digest of a command.
	DigestFormat2(command C) uint64
}

// oldTable holds the sessions of format 2.
type oldTable[R comparable] struct {
	// evicted is the highest index at which an evicted client executed a command.
	evicted raft.Index
	clients map[string]*list.Element
	byLast  *list.List // of *oldClient[R], the longest idle first
	encoded []byte     // caches prefix; nil after a change
}

// oldClient is the session of one client.
type oldClient[R any] struct {
	name    string
	since   raft.Index     // the table's evicted when the session began
	floor   uint64         // ids below it may have been executed
	last    raft.Index     // of the last executed command
	answers []oldAnswer[R] // in ascending order of id
}

type oldAnswer[R any] struct {
	id, digest uint64
	result     stored[R]
}

func newOldTable[R comparable]() *oldTable[R] {
	return &oldTable[R]{clients: map[string]*list.Element{}, byLast: list.New()}
}

// client returns a client's session, or a new one that is not in the table yet.
func (t *oldTable[R]) client(name string) *oldClient[R] {
	if e := t.clients[name]; e != nil {
		return e.Value.(*oldClient[R])
	}
	return &oldClient[R]{name: name, since: t.evicted}
}

// find returns the position of an id among the answers, or where it belongs.
func (c *oldClient[R]) find(id uint64) (at int, found bool) {
	return slices.BinarySearchFunc(c.answers, id, func(a oldAnswer[R], id uint64) int {
		return cmp.Compare(a.id, id)
	})
}

// applyFormat2 executes a marked command as release 1 did.
func (m *Machine[C, R]) applyFormat2(index raft.Index, c Command[C]) Result[R] {
	if m.old == nil {
		m.old = newOldTable[R]()
	}
	if past, is := m.pastFormat2(c); is {
		return past
	}
	client := m.old.client(c.Client)
	if seen, _ := legacy.Unmark(c.Seen); seen < client.since {
		return Result[R]{Status: Forgotten}
	}
	apply := m.inner.Apply
	if m.format2 != nil {
		apply = m.format2.ApplyFormat2
	}
	result := apply(c.Op)
	client.last = index
	m.old.remember(client, oldAnswer[R]{c.ID, m.digest(c.Op), stored[R]{value: result}}, m.limits)
	return Result[R]{Status: Executed, Result: result}
}

// pastFormat2 returns the answer to a command that was or may have been executed before the
// upgrade.
func (m *Machine[C, R]) pastFormat2(c Command[C]) (result Result[R], is bool) {
	if m.old == nil {
		return result, false
	}
	client := m.old.client(c.Client)
	at, found := client.find(c.ID)
	switch {
	case found && m.hasDigest(c.Op, client.answers[at].digest):
		return client.answers[at].result.forRetry(), true
	case found:
		return Result[R]{Status: Reused}, true
	case c.ID < client.floor:
		return Result[R]{Status: Forgotten}, true
	}
	return result, false
}

// hasDigest reports whether a digest is that of a command, in this release or in the old one.
func (m *Machine[C, R]) hasDigest(op C, digest uint64) bool {
	if m.digest(op) == digest {
		return true
	}
	inner, ok := m.inner.(Format2Inner[C, R])
	return ok && inner.DigestFormat2(op) == digest
}

// remember adds an answer to a client's window, and evicts what exceeds the limits.
func (t *oldTable[R]) remember(client *oldClient[R], a oldAnswer[R], limits Limits) {
	t.encoded = nil
	at, _ := client.find(a.id)
	client.answers = slices.Insert(client.answers, at, a)
	if len(client.answers) > cmp.Or(limits.AnswersPerClient, oldAnswersPerClient) {
		client.floor = client.answers[0].id + 1
		client.answers = slices.Delete(client.answers, 0, 1)
	}
	if e := t.clients[client.name]; e != nil {
		t.byLast.Remove(e)
	}
	t.clients[client.name] = t.byLast.PushBack(client)
	if t.byLast.Len() > cmp.Or(limits.Clients, oldClients) {
		idle := t.byLast.Remove(t.byLast.Front()).(*oldClient[R])
		t.evicted = idle.last
		delete(t.clients, idle.name)
	}
}

// trim keeps only the last answer of each client. It is called when the first new answer is
// forgotten: the old answers are older still, so the current rule guarantees no more than that for
// them.
func (t *oldTable[R]) trim() {
	t.encoded = nil
	for e := t.byLast.Front(); e != nil; e = e.Next() {
		client := e.Value.(*oldClient[R])
		client.floor, client.answers = 0, slices.Clone(client.answers[len(client.answers)-1:])
	}
}
