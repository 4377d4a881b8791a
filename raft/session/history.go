package session

import (
	"container/list"
	"encoding/binary"
	"slices"

	"maelraft/raft"
)

// A server sets Seen when a request arrives, so a client's late retry gets a new Seen, and Apply
// takes it for a new request. The server therefore asks IsLateRetry before it proposes a command.
// The answer comes from a history of each recent client.
//
// Apply never reads the history, and replicas need not agree on it. Floors cannot serve in its
// place: they are part of the compared state, are never evicted, and would refuse the new requests
// of a client whose IDs do not increase.

// history has a record for each of the tracked clients that have written most recently. Its methods
// executed and evicted do nothing if it is nil.
type history struct {
	isTracked func(client string) bool
	limit     int
	clients   map[string]*list.Element
	byLast    *list.List // of *clientHistory, the longest idle first
}

type clientHistory struct {
	name    string
	trend   trend
	evicted idSet
}

// TrackClients makes the machine record what IsLateRetry needs, for the last Limits.Answers clients
// that isTracked accepts. It must be called before the machine is used.
func (m *Machine[C, R]) TrackClients(isTracked func(client string) bool) {
	m.history = newHistory(isTracked, m.limits.Answers)
}

// IsLateRetry reports whether a command that is not Known repeats one whose answer has been
// evicted. It may miss a retry of a client whose IDs do not increase. It knows only the entries
// that this machine has applied, so the command's Seen must not be beyond them.
func (m *Machine[C, R]) IsLateRetry(c Command[C]) bool {
	client := m.history.find(c.Client)
	if client == nil {
		return false
	}
	if client.trend.isIncreasing() {
		return client.evicted.mayContain(c.ID)
	}
	return client.evicted.contains(c.ID)
}

func newHistory(isTracked func(string) bool, limit int) *history {
	return &history{isTracked, limit, map[string]*list.Element{}, list.New()}
}

// find returns the record of a client, or nil.
func (h *history) find(name string) *clientHistory {
	if h == nil || h.clients[name] == nil {
		return nil
	}
	return h.clients[name].Value.(*clientHistory)
}

// touch returns the record of a client, which may be new, and makes it the most recent one.
func (h *history) touch(name string) *clientHistory {
	e := h.clients[name]
	if e == nil {
		e = h.byLast.PushBack(&clientHistory{name: name})
		h.clients[name] = e
	}
	h.byLast.MoveToBack(e)
	if h.byLast.Len() > h.limit {
		idle := h.byLast.Remove(h.byLast.Front()).(*clientHistory)
		delete(h.clients, idle.name)
	}
	return e.Value.(*clientHistory)
}

func (h *history) executed(r request) {
	if h != nil && h.isTracked(r.client) {
		h.touch(r.client).trend.add(r.id)
	}
}

func (h *history) evicted(r request) {
	if client := h.find(r.client); client != nil {
		client.evicted.add(r.id)
	}
}

// lastIndex returns the index of the last command that has been executed.
func (m *memory[R]) lastIndex() raft.Index {
	if len(m.recent) == 0 {
		return m.forgotten
	}
	return max(m.forgotten, m.recent[len(m.recent)-1].index)
}

// encodeHistory returns the history for a snapshot's note. It is empty if the answers tell it all.
func (m *memory[R]) encodeHistory() []byte {
	if m.history == nil || m.forgotten == 0 || m.history.byLast.Len() == 0 {
		return nil
	}
	out := binary.AppendUvarint(nil, uint64(m.lastIndex()))
	out = binary.AppendUvarint(out, uint64(m.history.byLast.Len()))
	for e := m.history.byLast.Front(); e != nil; e = e.Next() {
		client := e.Value.(*clientHistory)
		out = appendBytes(out, []byte(client.name))
		out = client.trend.appendTo(out)
		out = client.evicted.appendTo(out)
	}
	return out
}

// restoreHistory gives a restored memory a history with the settings of another, which may be nil.
func (m *memory[R]) restoreHistory(like *history, encoded []byte) error {
	if like == nil {
		return nil
	}
	m.history = newHistory(like.isTracked, like.limit)
	r := readerOf(encoded)
	// A snapshot that release 11 has stored may have the note of an earlier state.
	if len(encoded) == 0 || raft.Index(r.number()) != m.lastIndex() {
		m.estimateHistory()
		return nil
	}
	for range r.items {
		client := m.history.touch(string(r.bytes(r.number())))
		client.trend = readTrend(r)
		client.evicted = readIDSet(r)
	}
	return r.err
}

// estimateHistory derives the history from the stored answers. If a client's IDs increase, any ID
// below its recent ones may have been evicted.
func (m *memory[R]) estimateHistory() {
	for _, a := range m.answers() {
		m.history.executed(a.request)
	}
	if m.forgotten == 0 {
		return
	}
	recentIDs := map[string][]uint64{}
	for _, a := range m.recent {
		recentIDs[a.client] = append(recentIDs[a.client], a.id)
	}
	for name, ids := range recentIDs {
		client := m.history.find(name)
		if lowest := slices.Min(ids); client != nil && lowest > 0 {
			client.evicted = idSet{[]span{{high: lowest - 1, hasGaps: true}}}
		}
	}
}
