package set

import (
	"math/rand/v2"
	"testing"

	"maelraft/kv"
	"maelraft/kv/internal/machinetest"
	"maelraft/kv/internal/state"
)

func add(s *Set, element kv.Value) kv.Status { return s.Apply(Command{Add, element}).Status }

func read(s *Set) string { return string(state.Marshal(s.Query(Command{Op: Read}).Elements)) }

func TestAddKeepsFirstSpelling(t *testing.T) {
	s := New()
	if got := read(s); got != "[]" {
		t.Errorf("the empty set reads as %s", got)
	}
	texts := []string{`{"b":1,"a":1.50}`, `1`, `{"a":15e-1,"b":1}`, `1.0`, `null`, `1`}
	for _, text := range texts {
		if status := add(s, machinetest.Value(text)); status != kv.OK {
			t.Errorf("add %s: %s", text, status)
		}
	}
	if got, want := read(s), `[{"b":1,"a":1.50},1,1.0,null]`; got != want {
		t.Errorf("read %s, want %s", got, want)
	}
}

func TestInvalidCommands(t *testing.T) {
	s, one := New(), machinetest.Value("1")
	for i, r := range []Result{
		s.Apply(Command{Op: Add}), s.Apply(Command{"no_such_op", one}), s.Query(Command{Add, one}),
	} {
		if r.Status != kv.Invalid || read(s) != "[]" {
			t.Errorf("case %d: status %s, set %s", i, r.Status, read(s))
		}
	}
}

func TestFullSet(t *testing.T) {
	s, last := New(), machinetest.ValueOfSize("", 100)
	s.size = MaxBytes - 100
	if status := add(s, machinetest.ValueOfSize("", 101)); status != kv.Full {
		t.Errorf("one byte too many: %s", status)
	}
	if first, again := add(s, last), add(s, last); first != kv.OK || again != kv.OK {
		t.Errorf("the element that fits: %s, and again %s", first, again)
	}
	if status := add(s, machinetest.Value("1")); status != kv.Full || len(s.elements) != 1 {
		t.Errorf("add to the full set: %s, %d elements", status, len(s.elements))
	}
}

func TestCopiesAgree(t *testing.T) {
	machinetest.Check(t, New, func(random *rand.Rand) Command {
		return Command{[]kv.Op{Add, Add, Read}[random.IntN(3)], machinetest.RandomValue(random)}
	})
}

func FuzzRestore(f *testing.F) {
	machinetest.FuzzRestore(f, New, `[2,"<",{"b":1,"a":null}]`,
		`[1,1]`, `[1.5,15e-1]`, `[1, 2]`, `{}`)
}
