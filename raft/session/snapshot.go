package session

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"maelraft/internal/base/capture"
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

// version is the first byte of a snapshot. floors.go and note.go tell what may precede it.
const version = 4

// digestBytes is the length of a digest.
const digestBytes = 8

var _ driver.Capturer = (*Machine[int, int])(nil)

// WrappedSource gives package driver access to the captures of the wrapped machine. Other programs
// have no use for it.
func (m *Machine[C, R]) WrappedSource() *capture.Source { return m.source }

// Snapshot implements driver.Snapshotter. It returns the stored answers and the wrapped machine's
// snapshot. New says what JSON does to the results. It reports a failure by a panic.
func (m *Machine[C, R]) Snapshot() []byte { return m.Capture()(nil) }

// Capture implements driver.Capturer. If the wrapped machine is not a Capturer, its snapshot is
// serialized at once.
func (m *Machine[C, R]) Capture() func(to []byte) []byte {
	inner, sessions := m.source.Begin(false), m.captureSessions()
	return func(to []byte) []byte {
		defer inner.Detach() // in case sessions panics
		state, err := appendWithLength(append(to, sessions()...), inner)
		if err != nil {
			panic(err)
		}
		return state
	}
}

// captureSessions returns a function that encodes what precedes the wrapped machine's part.
func (m *Machine[C, R]) captureSessions() func() []byte {
	floors, old := maps.Clone(m.floors), m.old.prefix()
	forgotten, answers := m.forgotten, m.answers()
	history := m.encodeHistory()
	return func() []byte {
		current, altered := encode(forgotten, answers)
		old := note{altered, history}.addTo(old, m.limits)
		return slices.Concat(floors.prefix(), old, current)
	}
}

// appendWithLength returns head, the length of a state, and the state. The state may be too large
// to copy, so it is written first, after a gap, and the head is copied in front of it once the
// length is known.
func appendWithLength(head []byte, state *capture.State) ([]byte, error) {
	room := len(head) + binary.MaxVarintLen64
	out, err := state.Append(make([]byte, room))
	if err != nil {
		return nil, err
	}
	head = binary.AppendUvarint(head, uint64(len(out)-room))
	out = out[room-len(head):]
	copy(out, head)
	return out, nil
}

// Restore implements driver.Snapshotter. It accepts only what Snapshot returned on a machine with
// the same limits, in this release or an earlier one. The type of the results may have gained or
// lost fields since then.
func (m *Machine[C, R]) Restore(state []byte) error {
	rest := bytes.NewReader(state)
	return m.restore(rest, func(length uint64) error {
		if length != uint64(rest.Len()) {
			return errMalformed
		}
		return m.source.Restore(state[len(state)-rest.Len():])
	})
}

// restore reads the sessions from a snapshot, and passes the length of the wrapped machine's part,
// which is the rest, to restoreInner.
func (m *Machine[C, R]) restore(from source, restoreInner func(length uint64) error) error {
	r := &reader{from: from}
	old, restored, err := m.readSessions(r)
	if err != nil {
		return fmt.Errorf("session: snapshot: %w", err)
	}
	length := r.number()
	if r.err != nil {
		return fmt.Errorf("session: snapshot: %w", r.err)
	}
	if err := restoreInner(length); err != nil {
		return fmt.Errorf("session: the wrapped machine: %w", err)
	}
	m.memory, m.old = restored, old
	return nil
}

// readSessions reads what precedes the wrapped machine's part, in any of the forms.
func (m *Machine[C, R]) readSessions(r *reader) (old *oldTable[R], current memory[R], err error) {
	form := r.byte()
	var floors floors
	if form == versionFloors {
		floors = readFloors(r)
		r.read = nil
		if form = r.byte(); form == versionFormat2 {
			return nil, current, errForm
		}
	}
	if form == versionFormat2 || form == versionMixed {
		if old, err = readOldTable[R](r, form, m.limits); err != nil {
			return nil, current, err
		}
		if form == versionFormat2 {
			current = newMemory[R]()
			return old, current, current.restoreHistory(m.history, nil)
		}
		r.read = nil
		form = r.byte()
	}
	if form != version {
		return nil, current, cmp.Or(r.err, fmt.Errorf("unknown version %d, want %d", form, version))
	}
	old, note, err := old.takeNote()
	if err != nil {
		return nil, current, err
	}
	current, err = m.readAnswers(r, note)
	current.floors = floors
	return old, current, err
}

// readAnswers reads what encode has written after the version.
func (m *Machine[C, R]) readAnswers(r *reader, n note) (restored memory[R], err error) {
	forgotten, answers := decode[R](r, n.altered)
	if r.err != nil {
		return restored, r.err
	}
	if again, _ := encode(decode[rawResult](r.again(), nil)); !bytes.Equal(r.read, again) {
		return restored, errForm
	}
	if restored, err = rebuild(forgotten, answers, m.limits); err != nil {
		return restored, err
	}
	err = restored.restoreHistory(m.history, n.history)
	return restored, err
}

// rebuild returns the memory that holds the answers of a snapshot.
func rebuild[R any](forgotten raft.Index, answers []*answer[R], limits Limits) (memory[R], error) {
	restored := newMemory[R]()
	recent := max(0, len(answers)-limits.Answers) // the answers before this one belong to kept
	last := raft.Index(0)
	for i, a := range answers {
		twice := restored.byRequest.find(a.request) != nil
		isRecentButForgotten := a.index <= forgotten && i >= recent
		if twice || a.index <= last || isRecentButForgotten {
			return restored, fmt.Errorf("request %d of client %q is out of order", a.id, a.client)
		}
		last = a.index
		if i < recent {
			restored.track(a)
			restored.keep(a)
			continue
		}
		restored.remember(a, limits)
	}
	if restored.forgotten > 0 {
		return restored, fmt.Errorf("the stored answers exceed the limits %+v", limits)
	}
	restored.forgotten = forgotten
	return restored, nil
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

// resultNumbering numbers results by their JSON text, because a decoder could not distinguish two
// results with the same text.
type resultNumbering[R comparable] struct {
	texts numbering
	known map[stored[R]]numberedResult // avoids marshaling the same result twice
}

type numberedResult struct {
	number    uint64
	isAltered bool // see marshal
}

func newResultNumbering[R comparable]() resultNumbering[R] {
	return resultNumbering[R]{
		texts: numbering{numbers: map[string]uint64{}}, known: map[stored[R]]numberedResult{},
	}
}

func (n *resultNumbering[R]) number(result *stored[R]) numberedResult {
	if !isComparable(result.value) {
		return n.numberAnew(result)
	}
	numbered, isKnown := n.known[*result]
	if !isKnown {
		numbered = n.numberAnew(result)
		n.known[*result] = numbered
	}
	return numbered
}

func (n *resultNumbering[R]) numberAnew(result *stored[R]) numberedResult {
	text, isAltered := marshal(result)
	return numberedResult{n.texts.number(text), isAltered}
}

// encode serializes the answers. It also returns what becomes note.altered.
func encode[R comparable](forgotten raft.Index, answers []*answer[R]) ([]byte, map[raft.Index]int) {
	const perAnswer = 16 // an estimate, in bytes
	clients := numbering{numbers: map[string]uint64{}}
	results := newResultNumbering[R]()
	out := make([]byte, 0, len(answers)*perAnswer)
	altered := map[raft.Index]int{}
	last := forgotten
	for _, a := range answers {
		result := results.number(&a.result)
		if result.isAltered {
			altered[a.index] = a.result.size()
		}
		out = binary.AppendUvarint(out, clients.number(a.client))
		out = binary.AppendUvarint(out, a.id)
		out = binary.AppendUvarint(out, uint64(a.index-last))
		out = binary.LittleEndian.AppendUint64(out, a.digest)
		out = binary.AppendUvarint(out, result.number)
		last = a.index
	}
	head := binary.AppendUvarint([]byte{version}, uint64(forgotten))
	head = results.texts.appendTo(clients.appendTo(head))
	return append(binary.AppendUvarint(head, uint64(len(answers))), out...), altered
}

func appendBytes(to, b []byte) []byte { return append(binary.AppendUvarint(to, uint64(len(b))), b...) }

// decode reads what encode has written after the version. It accepts non-canonical input, which
// readAnswers detects by encoding the result again and comparing.
func decode[R comparable](
	r *reader, altered map[raft.Index]int,
) (forgotten raft.Index, answers []*answer[R]) {
	forgotten = raft.Index(r.number())
	var clients []string
	for range r.items {
		clients = append(clients, string(r.bytes(r.number())))
	}
	texts := readTexts(r)
	results := decodeResults[R](r, texts)
	last := forgotten
	for range r.items {
		client, id := r.number(), r.number()
		last += raft.Index(r.number())
		digest, result := r.digest(), r.number()
		if client >= uint64(len(clients)) || result >= uint64(len(results)) {
			r.fail(errMalformed)
			break
		}
		a := &answer[R]{request{clients[client], id}, last, digest, results[result]}
		if size, isAltered := altered[last]; isAltered {
			a.result = stored[R]{lost: &lostResult{text: texts[result], size: size, isNoted: true}}
		}
		answers = append(answers, a)
	}
	return forgotten, answers
}
