package session

import (
	"encoding/binary"
	"maps"
	"slices"
)

// A program need not set Command.Seen. The node that is asked then sets it in Prepare, before the
// command enters the log, if its state proves that the request has not been executed so far. For
// that proof the machine records each client's floor: the highest ID whose answer has been evicted.
//
// Apply never reads the floors. So a log means the same to every release, whichever wrote it.
//
// A floor is never evicted, because an unknown client could then be a new one or an old one. Only
// programs that leave Seen zero pay for that: the machine starts to record floors when it executes
// such a command while it is half full.

// floors maps a client to the highest ID whose answer has been evicted. It is nil until the machine
// records floors.
type floors map[string]uint64

// versionFloors starts a snapshot with floors: their count, then each in the order of the names:
// the name (its length, the text), the ID. A snapshot without floors follows.
const versionFloors = 6

// Prepare returns the command to append to the log in place of c, and whether it differs. The
// driver calls it for each command that is not Known. It sets a Seen that is zero, unless the
// request may have been executed.
func (m *Machine[C, R]) Prepare(c Command[C]) (prepared Command[C], differs bool) {
	if c.Seen != 0 || m.limits.RequireSeen {
		return c, false
	}
	if m.floors == nil && m.forgotten > 0 {
		m.floors = m.estimateFloors()
	}
	if m.floors == nil || m.mayHaveExecuted(c) {
		return c, false
	}
	c.Seen = m.lastIndex()
	return c, true
}

// mayHaveExecuted reports whether a request has an answer, or may have had one.
func (m *Machine[C, R]) mayHaveExecuted(c Command[C]) bool {
	if m.byRequest.find(request{c.Client, c.ID}) != nil {
		return true
	}
	if floor, has := m.floors[c.Client]; has && c.ID <= floor {
		return true
	}
	if m.old == nil {
		return false
	}
	old := m.old.client(c.Client).answers // trim keeps the highest ID
	return len(old) > 0 && c.ID <= old[len(old)-1].id
}

// startFloors starts to record floors, if storing an answer brings the first eviction near. The
// other half of the limits is for the commands that are in flight and were not prepared.
func (m *memory[R]) startFloors(a *answer[R], limits Limits) {
	if m.floors != nil || m.forgotten > 0 || limits.RequireSeen {
		return
	}
	manyAnswers := len(m.recent) >= limits.Answers/2
	longNames := m.nameBytes > limits.NameBytes/2 || m.nameBytes+len(a.client) > limits.NameBytes
	largeResults := limits.ResultBytes > 0 && m.resultBytes+a.result.size() > limits.ResultBytes/2
	if manyAnswers || longNames || largeResults {
		m.floors = floors{}
	}
}

// estimateFloors returns floors for a machine that has evicted answers without recording any, as
// release 3 did. If a client's IDs increase, its stored answers have the highest. The result
// is nil if all answers of some client may be gone.
func (m *Machine[C, R]) estimateFloors() floors {
	if m.kept.Len() >= m.limits.Answers {
		return nil
	}
	if m.limits.ResultBytes > 0 || m.nameBytes > m.limits.NameBytes/2 {
		return nil // the limits in bytes also evict a client's last answer
	}
	estimate := floors{}
	for _, a := range m.answers() {
		estimate.raise(a.request)
	}
	return estimate
}

// raise makes a client's floor cover a request, if floors are recorded.
func (f floors) raise(r request) {
	if f != nil {
		f[r.client] = max(f[r.client], r.id)
	}
}

// prefix returns what precedes the rest of a snapshot, which is nothing unless floors are recorded.
func (f floors) prefix() []byte {
	if f == nil {
		return nil
	}
	out := binary.AppendUvarint([]byte{versionFloors}, uint64(len(f)))
	for _, client := range slices.Sorted(maps.Keys(f)) {
		out = binary.AppendUvarint(appendBytes(out, []byte(client)), f[client])
	}
	return out
}

// readFloors reads what prefix has written after the version.
func readFloors(r *reader) floors {
	f := floors{}
	for range r.items {
		client := string(r.bytes(r.number()))
		f[client] = r.number()
	}
	if !slices.Equal(r.read, f.prefix()) {
		r.fail(errForm)
	}
	return f
}
