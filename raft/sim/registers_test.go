package sim_test

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/anishathalye/porcupine"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// op is a command on one of many registers. Its id makes it idempotent, in place of package
// session.
type op struct {
	id       int
	key      int
	kind     string // read, write or cas
	from, to int
	padding  int // the bytes that its encoding has in addition
}

// MarshalJSON encodes an op as an array of numbers.
func (o op) MarshalJSON() ([]byte, error) {
	kind := slices.Index(kinds, o.kind)
	return fmt.Appendf(nil, "[%d,%d,%d,%d,%d]", o.id, o.key, kind, o.from, o.to), nil
}

// UnmarshalJSON decodes the format of MarshalJSON.
func (o *op) UnmarshalJSON(text []byte) error {
	var n [5]int
	if err := json.Unmarshal(text, &n); err != nil {
		return err
	}
	*o = op{n[0], n[1], kinds[n[2]], n[3], n[4], 0}
	return nil
}

// paddedJSON is the codec of the workload. It appends the padding of an op as spaces.
var paddedJSON = driver.Codec[op]{
	Encode: func(o op) ([]byte, error) {
		text, err := o.MarshalJSON()
		return append(text, bytes.Repeat([]byte(" "), o.padding)...), err
	},
	Decode: func(text []byte) (o op, err error) {
		err = o.UnmarshalJSON(text[:bytes.IndexByte(text, ']')+1])
		return o, err
	},
}

var kinds = []string{"read", "write", "cas"}

// result is the value read, or whether a cas matched.
type result struct {
	value   int
	matched bool
}

// registers is the smallest state machine that linearizability can be tested with.
type registers struct {
	values map[int]int
	done   map[int]result
	twice  int // commands that were applied a second time
	digest uint64
}

func newRegisters() driver.StateMachine[op, result] {
	return &registers{values: map[int]int{}, done: map[int]result{}}
}

func (r *registers) Apply(_ raft.Index, o op) result {
	if old, ok := r.done[o.id]; ok {
		r.twice++
		return old
	}
	value := r.values[o.key]
	res := result{value: value, matched: o.kind == "write" || value == o.from}
	r.digest = r.digest*1_000_003 + uint64(o.id*7+value)
	if res.matched {
		r.values[o.key] = o.to
	}
	r.done[o.id] = res
	return res
}

// Snapshot encodes both maps as varints, sorted by key.
func (r *registers) Snapshot() []byte {
	out := binary.AppendVarint(nil, int64(r.twice))
	out = binary.AppendVarint(out, int64(r.digest))
	out = binary.AppendVarint(out, int64(len(r.values)))
	for _, k := range slices.Sorted(maps.Keys(r.values)) {
		out = binary.AppendVarint(binary.AppendVarint(out, int64(k)), int64(r.values[k]))
	}
	for _, k := range slices.Sorted(maps.Keys(r.done)) {
		matched := int64(0)
		if r.done[k].matched {
			matched = 1
		}
		out = binary.AppendVarint(binary.AppendVarint(out, int64(k)), int64(r.done[k].value)*2+matched)
	}
	return out
}

func (r *registers) Restore(state []byte) error {
	var numbers []int
	for len(state) > 0 {
		v, n := binary.Varint(state)
		if n <= 0 {
			return errors.New("not a snapshot of registers")
		}
		numbers, state = append(numbers, int(v)), state[n:]
	}
	clear(r.values)
	clear(r.done)
	r.twice, r.digest = numbers[0], uint64(numbers[1])
	values, done := numbers[3:3+2*numbers[2]], numbers[3+2*numbers[2]:]
	for i := 0; i < len(values); i += 2 {
		r.values[values[i]] = values[i+1]
	}
	for i := 0; i < len(done); i += 2 {
		r.done[done[i]] = result{value: done[i+1] >> 1, matched: done[i+1]&1 == 1}
	}
	return nil
}

func (r *registers) CaptureStream() func(io.Writer) error {
	state := r.Snapshot()
	return func(w io.Writer) error {
		_, err := w.Write(state)
		return err
	}
}

func (r *registers) RestoreStream(from io.Reader) error {
	state, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	return r.Restore(state)
}

// digest implements Cluster.Digest.
func digest(m driver.StateMachine[op, result]) uint64 { return m.(*registers).digest }

func (r *registers) Query(o op) result { return result{value: r.values[o.key]} }

// model is the register specification for Porcupine. An operation with an unknown outcome may take
// effect at any later time, or never.
var model = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		keys := map[int][]porcupine.Operation{}
		for _, event := range history {
			keys[event.Input.(op).key] = append(keys[event.Input.(op).key], event)
		}
		return slices.Collect(maps.Values(keys))
	},
	Init: func() any { return 0 },
	Step: func(state, input, output any) (bool, any) {
		value, o := state.(int), input.(op)
		switch out, known := output.(result); {
		case o.kind == "read":
			return out.value == value, value
		case o.kind == "write":
			return true, o.to
		case known && out.matched != (value == o.from):
			return false, value
		case value == o.from:
			return true, o.to
		}
		return true, value
	},
}
