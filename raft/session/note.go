package session

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"maelraft/raft"
)

// A snapshot may have a note, with what the replicas need not agree on. Release 12 stores and
// expects it as the name of an additional last client in a table of format 2:
//
//	mark      noteMark
//	altered   their count, then each in ascending order: the index of an answer, its result's size
//	history   the rest; see encodeHistory
//
// A table that is full has no room for that client. Its snapshots have no note.

const noteMark = "\x00note"

// note is what a snapshot holds beyond the state that the replicas share.
type note struct {
	altered map[raft.Index]int // the sizes of the results that their JSON misrepresents
	history []byte
}

func (n note) encode() string {
	out := appendNumbers([]byte(noteMark), uint64(len(n.altered)))
	for _, index := range slices.Sorted(maps.Keys(n.altered)) {
		out = appendNumbers(out, uint64(index), uint64(n.altered[index]))
	}
	return string(append(out, n.history...))
}

func decodeNote(text []byte) (note, error) {
	r := readerOf(text)
	n := note{altered: map[raft.Index]int{}}
	for range r.items {
		index := raft.Index(r.number())
		n.altered[index] = int(r.number())
	}
	n.history = text[len(r.read):]
	return n, r.err
}

// addTo returns an encoded table of format 2, which may be nil, with the note.
func (n note) addTo(encoded []byte, limits Limits) []byte {
	if len(n.altered) == 0 && len(n.history) == 0 {
		return encoded
	}
	carrier := &oldClient[rawResult]{
		name:    n.encode(),
		answers: []oldAnswer[rawResult]{{result: stored[rawResult]{value: noJSON}}},
	}
	table := newOldTable[rawResult]()
	if encoded != nil {
		table = decodeOldTable[rawResult](readerOf(encoded[1:]))
		carrier.since = 1 // the table stays without the note, even if it is empty
	}
	if table.byLast.Len() >= cmp.Or(limits.Clients, oldClients) {
		return encoded
	}
	table.byLast.PushBack(carrier)
	return table.encode()
}

// takeNote removes the note from a table, and returns the table as it was before addTo.
func (t *oldTable[R]) takeNote() (*oldTable[R], note, error) {
	if t == nil || t.byLast.Len() == 0 {
		return t, note{}, nil
	}
	carrier := t.byLast.Back().Value.(*oldClient[R])
	text, isNote := strings.CutPrefix(carrier.name, noteMark)
	if !isNote {
		return t, note{}, nil
	}
	t.byLast.Remove(t.byLast.Back())
	delete(t.clients, carrier.name)
	n, err := decodeNote([]byte(text))
	if carrier.since == 0 {
		return nil, n, err
	}
	return t, n, err
}
