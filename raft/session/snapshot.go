package session

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// The snapshot format:
//
//	version     one byte
//	forgotten   number
//	clients     their count, then each name: its length, the text
//	results     their count, then each as JSON: its length, the text
//	answers     their count, then each: the number of its client, id, index delta,
//	            digest (eight bytes), the number of its result
//	machine     the wrapped machine's snapshot: its length, the bytes
//
// Numbers are varints. An index delta is relative to the previous answer. The first is relative to
// forgotten, and wraps around if it is negative. Clients and results are stored once and referred
// to by number, because most commands share a few of each. JSON would take thirty times as long.

// version is the first byte of a snapshot. format2.go has the two other forms that Restore reads.
const version = 4

// digestBytes is the length of a digest.
const digestBytes = 8

var _ driver.Capturer = (*Machine[int, int])(nil)

// Snapshot implements driver.StateMachine. It returns the stored answers and the wrapped machine's
// snapshot. Results must survive a round trip through JSON.
func (m *Machine[C, R]) Snapshot() []byte { return m.Capture()(nil) }

// Capture implements driver.Capturer. If the wrapped machine is not a Capturer, its snapshot is
// serialized at once.
func (m *Machine[C, R]) Capture() func(to []byte) []byte {
	inner, forgotten, answers := m.captureInner(), m.forgotten, m.answers()
	old := m.old.prefix()
	return func(to []byte) []byte {
		to = append(to, old...)
		return appendWithLength(append(to, encode(forgotten, answers)...), inner)
	}
}

func (m *Machine[C, R]) captureInner() func(to []byte) []byte {
	if c, ok := m.inner.(driver.Capturer); ok {
		return c.Capture()
	}
	state := m.inner.Snapshot()
	return func(to []byte) []byte { return append(to, state...) }
}

// appendWithLength returns head, the length of a state, and the state. The state may be too large
// to copy, so it is written first, after a gap, and the head is copied in front of it once the
// length is known.
func appendWithLength(head []byte, state func(to []byte) []byte) []byte {
	room := len(head) + binary.MaxVarintLen64
	out := state(make([]byte, room))
	head = binary.AppendUvarint(head, uint64(len(out)-room))
	out = out[room-len(head):]
	copy(out, head)
	return out
}

// Restore implements driver.StateMachine. It accepts only what Snapshot returned on a machine with
// the same limits, in this release or an earlier one.
func (m *Machine[C, R]) Restore(state []byte) error {
	if len(state) > 0 && (state[0] == versionFormat2 || state[0] == versionMixed) {
		return m.restoreFormat2(state)
	}
	return m.restore(state)
}

// restore restores a snapshot that has no sessions of format 2.
func (m *Machine[C, R]) restore(state []byte) error {
	if len(state) == 0 || state[0] != version {
		return fmt.Errorf("session: snapshot: unknown version, want %d", version)
	}
	forgotten, answers, inner, err := decode[R](state)
	if err != nil {
		return fmt.Errorf("session: snapshot: %w", err)
	}
	restored := newMemory[R]()
	recent := max(0, len(answers)-m.limits.Answers) // the answers before this one belong to kept
	last := raft.Index(0)
	for i, a := range answers {
		if _, twice := restored.byRequest[a.request]; twice || a.index <= last || a.index <= forgotten && i >= recent {
			return fmt.Errorf("session: snapshot: request %d of client %q is out of order", a.id, a.client)
		}
		last = a.index
		if i < recent {
			restored.track(a)
			restored.keep(a)
			continue
		}
		restored.remember(a, m.limits)
	}
	if restored.forgotten > 0 {
		return fmt.Errorf("session: snapshot: the stored answers exceed the limits %+v", m.limits)
	}
	restored.forgotten = forgotten
	head := binary.AppendUvarint(encode(forgotten, answers), uint64(len(inner)))
	if !bytes.HasPrefix(state, head) || len(state) != len(head)+len(inner) {
		return errors.New("session: snapshot: not in the form that Snapshot writes")
	}
	if err := m.inner.Restore(inner); err != nil {
		return fmt.Errorf("session: the wrapped machine: %w", err)
	}
	m.memory, m.old = restored, nil
	return nil
}

// numbering assigns consecutive numbers to distinct strings, in order of first appearance.
type numbering struct {
	numbers map[string]uint64
	texts   []byte // each prefixed with its length
}

func (n *numbering) number(text string) uint64 {
	number, known := n.numbers[text]
	if !known {
		number = uint64(len(n.numbers))
		n.numbers[text], n.texts = number, appendBytes(n.texts, []byte(text))
	}
	return number
}

func (n *numbering) appendTo(out []byte) []byte {
	return append(binary.AppendUvarint(out, uint64(len(n.numbers))), n.texts...)
}

// encode serializes everything but the wrapped machine. It deduplicates results by their JSON text,
// because a decoder could not distinguish two results with the same text.
func encode[R comparable](forgotten raft.Index, answers []*answer[R]) []byte {
	const perAnswer = 16 // an estimate, in bytes
	clients, texts := numbering{numbers: map[string]uint64{}}, numbering{numbers: map[string]uint64{}}
	results := map[R]uint64{} // avoids marshaling the same result twice
	out := make([]byte, 0, len(answers)*perAnswer)
	last := forgotten
	for _, a := range answers {
		result, known := results[a.result]
		if !known {
			result = texts.number(resultText(a.result))
			results[a.result] = result
		}
		out = binary.AppendUvarint(out, clients.number(a.client))
		out = binary.AppendUvarint(out, a.id)
		out = binary.AppendUvarint(out, uint64(a.index-last))
		out = binary.LittleEndian.AppendUint64(out, a.digest)
		out = binary.AppendUvarint(out, result)
		last = a.index
	}
	head := binary.AppendUvarint([]byte{version}, uint64(forgotten))
	head = texts.appendTo(clients.appendTo(head))
	return append(binary.AppendUvarint(head, uint64(len(answers))), out...)
}

func appendBytes(to, b []byte) []byte { return append(binary.AppendUvarint(to, uint64(len(b))), b...) }

func resultText(result any) string {
	text, err := json.Marshal(result)
	if err != nil {
		// This is a bug in the result type, which every node hits at its first snapshot with it.
		panic(fmt.Sprintf("session: cannot marshal a result as JSON: %v", err))
	}
	return string(text)
}

// decode parses a snapshot; inner is the wrapped machine's part of it. It accepts non-canonical
// input, which restore detects by encoding the result again and comparing.
func decode[R comparable](state []byte) (forgotten raft.Index, answers []*answer[R], inner []byte, err error) {
	r := reader{rest: state[1:]}
	forgotten = raft.Index(r.number())
	var clients []string
	for n := r.count(1); n > 0 && r.err == nil; n-- {
		clients = append(clients, string(r.bytes(r.number())))
	}
	var results []R
	for n := r.count(1); n > 0 && r.err == nil; n-- {
		var result R
		if text := r.bytes(r.number()); r.err == nil {
			r.err = json.Unmarshal(text, &result)
		}
		results = append(results, result)
	}
	const leastAnswer = digestBytes + 4 // bytes
	answers = make([]*answer[R], r.count(leastAnswer))
	last := forgotten
	for i := range answers {
		client, id := r.number(), r.number()
		last += raft.Index(r.number())
		digest, result := r.digest(), r.number()
		if client >= uint64(len(clients)) || result >= uint64(len(results)) {
			r.fail()
			break
		}
		answers[i] = &answer[R]{request{clients[client], id}, last, digest, results[result]}
	}
	inner = r.bytes(r.number())
	return forgotten, answers, inner, r.err
}

var errMalformed = errors.New("truncated or malformed")

// reader reads varints and byte strings. After an error, all reads return zero values.
type reader struct {
	rest []byte
	err  error
}

func (r *reader) fail() {
	r.rest = nil
	if r.err == nil {
		r.err = errMalformed
	}
}

func (r *reader) number() uint64 {
	n, size := binary.Uvarint(r.rest)
	if size <= 0 {
		r.fail()
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

// count reads the number of items that follow, each at least bytesEach long. It rejects a count
// that the remaining input cannot hold, so that corrupt input cannot cause a huge allocation.
func (r *reader) count(bytesEach int) int {
	n := r.number()
	if n > uint64(len(r.rest)/bytesEach) {
		r.fail()
		return 0
	}
	return int(n)
}

func (r *reader) bytes(n uint64) []byte {
	if n > uint64(len(r.rest)) {
		r.fail()
		return nil
	}
	b := r.rest[:n]
	r.rest = r.rest[n:]
	return b
}

func (r *reader) digest() uint64 {
	b := r.bytes(digestBytes)
	if b == nil {
		return 0
	}
	return binary.LittleEndian.Uint64(b)
}
