package session

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"

	"maelraft/raft"
)

// Two forms of snapshot hold a table of format 2. Both start with their version and the table:
//
//	evicted   number
//	results   their count, then each as JSON: its length, the text
//	clients   their count, then each: name (its length, the text), since, floor, last, answers
//	answers   their count, then each: id, digest (eight bytes), the number of its result
const (
	// versionFormat2 is what release 1 wrote. The table is followed by the wrapped machine's
	// snapshot: its length, the bytes.
	versionFormat2 = 2
	// versionMixed is what a machine with such a table writes. The table is followed by an ordinary
	// snapshot.
	versionMixed = 5
)

// prefix returns what precedes the ordinary snapshot, which is nothing if there is no table. The
// bytes never change. The table changes only while old entries are executed, so they are cached.
func (t *oldTable[R]) prefix() []byte {
	if t == nil {
		return nil
	}
	if t.encoded == nil {
		t.encoded = t.encode()
	}
	return t.encoded
}

func (t *oldTable[R]) encode() []byte {
	results := newResultNumbering[R]()
	out := binary.AppendUvarint(nil, uint64(t.byLast.Len()))
	for e := t.byLast.Front(); e != nil; e = e.Next() {
		c := e.Value.(*oldClient[R])
		out = appendBytes(out, []byte(c.name))
		for _, n := range []uint64{uint64(c.since), c.floor, uint64(c.last), uint64(len(c.answers))} {
			out = binary.AppendUvarint(out, n)
		}
		for _, a := range c.answers {
			out = binary.LittleEndian.AppendUint64(binary.AppendUvarint(out, a.id), a.digest)
			out = binary.AppendUvarint(out, results.number(&a.result).number)
		}
	}
	head := binary.AppendUvarint([]byte{versionMixed}, uint64(t.evicted))
	return append(results.texts.appendTo(head), out...)
}

// readOldTable reads the table that follows the version of either form.
func readOldTable[R comparable](r *reader, form byte, limits Limits) (*oldTable[R], error) {
	table := decodeOldTable[R](r)
	if r.err != nil {
		return nil, r.err
	}
	if err := table.check(limits); err != nil {
		return nil, err
	}
	if form == versionMixed && !bytes.Equal(decodeOldTable[rawResult](r.again()).prefix(), r.read) {
		return nil, errForm
	}
	return table, nil
}

func decodeOldTable[R comparable](r *reader) *oldTable[R] {
	t := newOldTable[R]()
	t.evicted = raft.Index(r.number())
	results := decodeResults[R](r, readTexts(r))
	for range r.items {
		c := &oldClient[R]{name: string(r.bytes(r.number()))}
		c.since, c.floor, c.last = raft.Index(r.number()), r.number(), raft.Index(r.number())
		for range r.items {
			id, digest, result := r.number(), r.digest(), r.number()
			if result >= uint64(len(results)) {
				r.fail(errMalformed)
				return t
			}
			c.answers = append(c.answers, oldAnswer[R]{id, digest, results[result]})
		}
		t.clients[c.name] = t.byLast.PushBack(c)
	}
	return t
}

// check verifies the invariants of a decoded table.
func (t *oldTable[R]) check(limits Limits) error {
	if len(t.clients) != t.byLast.Len() {
		return errors.New("a client of format 2 occurs twice")
	}
	if len(t.clients) > cmp.Or(limits.Clients, oldClients) {
		return fmt.Errorf("%d clients of format 2 exceed Limits.Clients", len(t.clients))
	}
	for e := t.byLast.Front(); e != nil; e = e.Next() {
		c := e.Value.(*oldClient[R])
		if len(c.answers) == 0 {
			return fmt.Errorf("client %q of format 2 has no answers", c.name)
		}
		if len(c.answers) > cmp.Or(limits.AnswersPerClient, oldAnswersPerClient) {
			return fmt.Errorf("%d answers of client %q exceed Limits.AnswersPerClient",
				len(c.answers), c.name)
		}
		for i := 1; i < len(c.answers); i++ {
			if c.answers[i].id <= c.answers[i-1].id {
				return fmt.Errorf("the answers of client %q are out of order", c.name)
			}
		}
	}
	return nil
}
