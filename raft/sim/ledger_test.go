package sim_test

import (
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// deposit returns a command whose encoding has a chosen size. The ledger shares the types of the
// registers, because the whole simulator is compiled once for each pair of types.
func deposit(id, size int) op { return op{id: id, padding: size} }

// smallDeposit is the size of an ordinary command, in bytes.
const smallDeposit = 32

var depositCodec = driver.Codec[op]{
	Encode: func(d op) ([]byte, error) {
		text := make([]byte, d.padding)
		binary.LittleEndian.PutUint32(text, uint32(d.id))
		return text, nil
	},
	Decode: func(text []byte) (op, error) {
		return deposit(int(binary.LittleEndian.Uint32(text)), len(text)), nil
	},
}

// ledger is a state machine that records which deposits it has applied. Its snapshot is as large as
// all of them together.
type ledger struct {
	ids  []uint32
	size int
}

func newLedger() driver.StateMachine[op, result] { return &ledger{} }

func (l *ledger) Apply(_ raft.Index, d op) result {
	l.ids, l.size = append(l.ids, uint32(d.id)), l.size+d.padding
	return result{matched: true}
}

func (l *ledger) Query(d op) result { return result{matched: slices.Contains(l.ids, uint32(d.id))} }

// Snapshot encodes the IDs, followed by zeros. No deposit has the ID zero.
func (l *ledger) Snapshot() []byte {
	state := make([]byte, l.size)
	for i, id := range l.ids {
		binary.LittleEndian.PutUint32(state[4*i:], id)
	}
	return state
}

func (l *ledger) Restore(state []byte) error {
	l.ids, l.size = nil, len(state)
	for ; len(state) >= 4 && binary.LittleEndian.Uint32(state) != 0; state = state[4:] {
		l.ids = append(l.ids, binary.LittleEndian.Uint32(state))
	}
	return nil
}

func (l *ledger) CaptureStream() func(io.Writer) error {
	state := l.Snapshot()
	return func(w io.Writer) error {
		_, err := w.Write(state)
		return err
	}
}

func (l *ledger) RestoreStream(from io.Reader) error {
	state, err := io.ReadAll(from)
	return errors.Join(err, l.Restore(state))
}
