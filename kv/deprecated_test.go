package kv

import (
	"encoding/json"
	"testing"
)

func TestDeprecatedSettle(t *testing.T) {
	var one, two Value
	for text, v := range map[string]*Value{"1": &one, "2": &two} {
		if err := json.Unmarshal([]byte(text), v); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []Command{
		{Op: Read, Key: one},
		{Op: Read, Key: two},
		{Op: Write, Key: one, Value: two},
		{Op: CAS, Key: one, From: one, To: two},
		{Op: CAS, Key: one, From: two, To: one},
		{Op: Delete, Key: one},
		{Op: Delete, Key: two},
	} {
		s := New()
		s.Apply(Command{Op: Write, Key: one, Value: one})
		before := s.Hash()
		got, settled := s.Settle(c)
		if s.Hash() != before {
			t.Errorf("%v: Settle changed the store", c)
		}
		if want := s.Apply(c); got != want || settled != (s.Hash() == before) {
			t.Errorf("%v: got %v, %v; Apply returns %v", c, got, settled, want)
		}
	}
}
