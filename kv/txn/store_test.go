package txn

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"maelraft/kv"
	"maelraft/kv/internal/machinetest"
	"maelraft/kv/internal/state"
)

var value = machinetest.Value

func read(key string) MicroOp        { return MicroOp{Op: Read, Key: value(key)} }
func write(key, v string) MicroOp    { return MicroOp{Write, value(key), value(v)} }
func appendTo(key, v string) MicroOp { return MicroOp{Append, value(key), value(v)} }

func apply(s *Store, ops ...MicroOp) Result { return s.Apply(Command{ops}) }

func TestReadsSeeEarlierSteps(t *testing.T) {
	s := New()
	for _, c := range []struct {
		ops  []MicroOp
		want string
	}{
		{[]MicroOp{read("1"), appendTo("1", "7"), read("1"), appendTo("1", "7")}, `[null,[7]]`},
		{[]MicroOp{read("1"), write("1", "null"), read("1"), read("1.0")}, `[[7,7],[null],null]`},
		{[]MicroOp{write(`{"a":1,"b":2}`, "1.50"), read(`{"b":2,"a":1}`)}, `[[1.50]]`},
	} {
		if got := state.Marshal(apply(s, c.ops...).Reads); string(got) != c.want {
			t.Errorf("%v reads %s, want %s", c.ops, got, c.want)
		}
	}
}

func TestRejectedTransactionChangesNothing(t *testing.T) {
	const each = 1 + state.Overhead // a key or an element of one digit
	s := newStore(5 * each)
	apply(s, appendTo("1", "1"), appendTo("1", "2"), appendTo("1", "3"))
	before := s.Snapshot()
	for _, c := range []struct {
		last MicroOp
		want kv.Status
	}{
		{MicroOp{"no_such_op", value("1"), value("1")}, kv.Invalid},
		{MicroOp{Op: Read}, kv.Invalid},
		{MicroOp{Op: Append, Key: value("1")}, kv.Invalid},
		{appendTo("1", "5"), kv.Full},
		{write("2", "1"), kv.Full},
	} {
		got := apply(s, appendTo("1", "4"), read("1"), c.last)
		if got.Status != c.want || got.Reads != nil || !bytes.Equal(s.Snapshot(), before) {
			t.Errorf("%v: %v, want %s; state %s", c.last, got, c.want, s.Snapshot())
		}
	}
	// The write frees two elements, so that a new key and two elements fit exactly.
	got := apply(s, appendTo("2", "1"), appendTo("2", "2"), write("1", "1"))
	if got.Status != kv.OK {
		t.Errorf("a transaction that fits: %s", got.Status)
	}
}

func TestListsAndReadsAreLimited(t *testing.T) {
	s := New()
	half := MicroOp{Append, value("1"), machinetest.ValueOfSize("", MaxReadBytes/2)}
	for i, step := range []struct {
		ops  []MicroOp
		want kv.Status
	}{
		{[]MicroOp{half, read("1"), read("1")}, kv.OK},
		{[]MicroOp{read("1"), read("1"), read("1")}, ReadsTooLarge},
		{[]MicroOp{half, appendTo("1", "1")}, ListTooLarge},
		{[]MicroOp{half, read("1")}, kv.OK},
	} {
		if got := apply(s, step.ops...).Status; got != step.want {
			t.Errorf("step %d: %s, want %s", i, got, step.want)
		}
	}
}

func TestResultSharesNothingWithStore(t *testing.T) {
	s := New()
	apply(s, write("1", "1"), read("1")).Reads[0][0] = value("2")
	if got := apply(s, read("1")).Reads[0][0]; got != value("1") {
		t.Errorf("read %s after the caller changed a result", got)
	}
}

func TestCopiesAgree(t *testing.T) {
	small := func() *Store { return newStore(1200) } // so that both must agree on what fits
	machinetest.Check(t, small, func(random *rand.Rand) (c Command) {
		for range random.IntN(4) {
			c.Ops = append(c.Ops, MicroOp{
				[]kv.Op{Read, Write, Append, Append}[random.IntN(4)],
				machinetest.RandomValue(random), machinetest.RandomValue(random),
			})
		}
		return c
	})
}

func FuzzRestore(f *testing.F) {
	machinetest.FuzzRestore(f, func() *Store { return newStore(400) },
		`[{"key":1,"list":[1,null]},{"key":null,"list":["<"]}]`,
		`[{"key":1,"list":[]}]`,
		`[{"list":[1]}]`,
		`[{"key":1,"list":[1,2,3,4,5,6]}]`,
		`[{"key":2,"list":[1]},{"key":1,"list":[1]}]`,
		`[{"key":1,"list":[1]},{"key":1,"list":[2]}]`)
}
