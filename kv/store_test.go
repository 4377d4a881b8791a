package kv

import (
	"encoding/json"
	"hash/fnv"
	"strconv"
	"strings"
	"testing"
)

// command reads a command from its JSON.
func command(t testing.TB, text string) Command {
	t.Helper()
	var c Command
	if err := json.Unmarshal([]byte(text), &c); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return c
}

func TestStore(t *testing.T) {
	s := New()
	for _, step := range []struct {
		command string
		want    Status
		value   string
	}{
		{`{"op":"read","key":1}`, KeyMissing, ""},
		{`{"op":"cas","key":1,"from":1,"to":2}`, KeyMissing, ""},
		{`{"op":"write","key":1,"value":1152921504606846977}`, OK, ""},
		{`{"op":"read","key":1}`, OK, "1152921504606846977"},
		{`{"op":"read","key":1.0}`, KeyMissing, ""},
		{`{"op":"cas","key":1,"from":1152921504606846976,"to":2}`, Mismatch, ""},
		{`{"op":"cas","key":1,"from":1152921504606846977,"to":{"b": 1.50,"a":[]}}`, OK, ""},
		{`{"op":"cas","key":1,"from":{"a":[],"b":15e-1},"to":"x"}`, OK, ""},
		{`{"op":"read","key":1}`, OK, `"x"`},
		{`{"op":"cas","key":null,"from":1,"to":null,"create_if_not_exists":true}`, OK, ""},
		{`{"op":"read","key":null}`, OK, "null"},
		{`{"op":"cas","key":null,"from":1,"to":3,"create_if_not_exists":true}`, Mismatch, ""},
		{`{"op":"write","key":"a","value":0}`, OK, ""},
		{`{"op":"write","key":"\u0061","value":-0}`, OK, ""},
		{`{"op":"read","key":"a"}`, OK, "-0"},
		{`{"op":"write","key":{"a":1},"value":7}`, OK, ""},
		{`{"op":"delete","key":{"\u0061": 1}}`, OK, ""},
		{`{"op":"delete","key":{"a":1}}`, KeyMissing, ""},
		{`{"op":"cas","key":{"a":1},"from":7,"to":8}`, KeyMissing, ""},
		{`{"op":"no_such_op","key":1}`, Invalid, ""},
		{`{"op":"delete"}`, Invalid, ""},
		{`{"op":"read"}`, Invalid, ""},
		{`{"op":"write","key":1}`, Invalid, ""},
		{`{"op":"cas","key":1,"from":1}`, Invalid, ""},
		{`{"op":"cas","key":1,"to":1,"create_if_not_exists":true}`, Invalid, ""},
		{`{}`, Invalid, ""},
	} {
		query := s.Query(command(t, step.command))
		got := s.Apply(command(t, step.command))
		if got.Status != step.want || got.Value.String() != step.value || query != got {
			t.Errorf("%s: %+v, and %+v for the query; want %s %s", step.command, got, query, step.want, step.value)
		}
	}
	if want := `[["a",-0],[1,"x"],[null,null]]`; string(s.Snapshot()) != want || s.Len() != 3 {
		t.Errorf("snapshot %s, want %s", s.Snapshot(), want)
	}
}

func TestRestoreRefusesAnythingElse(t *testing.T) {
	s := New()
	s.Apply(command(t, `{"op":"write","key":1,"value":2}`))
	before := string(s.Snapshot())
	for _, text := range []string{
		"", "null", "{}", "1", "[", "[]]", " []", "[[]]", "[[1]]", "[[1,2,3]]", "[null]", "[[1,2],]", "[[1,2],[1,2]]", "[[2,1],[1,1]]", "[[1.0,1]]",
		"[[-0,1]]", "[[1, 2]]", "[[1,\"\xff\"]]", "[[\"\xff\",1]]", `[["\u0061",1]]`,
		"[0]", "[-1]", "[01]", "[+1]", "[1.0]", "[1,2]", "[1,]", "[[1,2],3]", "[671088640]",
		"[34359738369]", "[,]", "[[1,2]] ", "[[1,2]],", "[[1,2]", "[[,]]", "[[1,2}]", `[["a]]`,
	} {
		if err := s.Restore([]byte(text)); err == nil {
			t.Errorf("%q was accepted", text)
		}
		if string(s.Snapshot()) != before {
			t.Fatalf("%q changed the state", text)
		}
	}
}

func TestDigest(t *testing.T) {
	same := []string{
		`{"op":"cas","key":{"a":1,"b":2},"from":1.50,"to":"A"}`,
		`{"to":"\u0041","from":15e-1,"key":{"b":2,"a":1},"op":"cas"}`,
	}
	if a, b := Digest(command(t, same[0])), Digest(command(t, same[1])); a != b {
		t.Errorf("digests %x and %x of one command", a, b)
	}
	seen := map[uint64]string{}
	for _, text := range []string{
		same[0], `{}`, `{"op":"read"}`, `{"op":"read","key":1}`, `{"op":"read","key":1.0}`, `{"op":"read","key":null}`, `{"op":"write","key":1,"value":2}`,
		`{"op":"write","key":2,"value":1}`, `{"op":"write","key":1,"from":2}`, `{"op":"write","key":12}`, `{"op":"cas","key":1,"from":2,"to":3}`,
		`{"op":"cas","key":1,"from":2,"to":3,"create_if_not_exists":true}`, `{"op":"delete","key":1}`,
	} {
		d := Digest(command(t, text))
		if other, twice := seen[d]; twice {
			t.Errorf("%s and %s share a digest", text, other)
		}
		seen[d] = text
	}
	// Digests are in logs and snapshots: the function must never change.
	reference := fnv.New64a()
	reference.Write([]byte("1\n\n2\n3\nfalse\ncas\n"))
	if got := Digest(command(t, `{"op":"cas","key":1,"from":2,"to":3}`)); got != reference.Sum64() {
		t.Errorf("digest %x, want %x", got, reference.Sum64())
	}
}

func TestSize(t *testing.T) {
	for _, text := range []string{
		`{"op":"read","key":1}`, `{"op":"write","key":"k","value":[1,2,3]}`, `{"op":"cas","key":1,"from":2,"to":3,"create_if_not_exists":true}`,
		`{"op":"write","key":1,"value":"` + strings.Repeat("x", 1<<20) + `"}`,
	} {
		if size := Size(command(t, text)); size < len(text) || size > len(text)+64 {
			t.Errorf("size %d of a command of %d bytes", size, len(text))
		}
	}
}

func TestHashFollowsMeaning(t *testing.T) {
	build := func(commands ...string) uint64 {
		s := New()
		for _, c := range commands {
			s.Apply(command(t, c))
		}
		return s.Hash()
	}
	one := build(`{"op":"write","key":1,"value":1.50}`, `{"op":"write","key":2,"value":"A"}`)
	if other := build(`{"op":"write","key":2,"value":"\u0041"}`, `{"op":"write","key":1,"value":9}`, `{"op":"write","key":1,"value":15e-1}`); other != one {
		t.Errorf("hashes %x and %x of one state", one, other)
	}
	for _, c := range []string{`{"op":"write","key":1,"value":2}`, `{"op":"write","key":3,"value":1.5}`, `{"op":"read","key":1}`} {
		if build(c) == one {
			t.Errorf("another state has the same hash: %s", c)
		}
	}
}

// A store stays within its limit, however values are spelled, and remains usable when it is full.
func TestStoreIsBounded(t *testing.T) {
	s := New()
	s.limit = 10_000
	write := func(key, value string) Status {
		return s.Apply(Command{Op: Write, Key: parse(t, key), Value: parse(t, value)}).Status
	}
	for i := range 1000 {
		values := []string{
			`"x"`, `"` + strings.Repeat(`\u0041`, 500) + `"`,
			"[" + strings.Repeat(`{"a":0,"a":1},`, 200) + "0]", "1." + strings.Repeat("0", 400),
		}
		status := write(strconv.Itoa(i), values[i%len(values)])
		if i < 10 && status != OK || i > 900 && status != Full {
			t.Fatalf("key %d: %s", i, status)
		}
	}
	if n := int64(len(s.Snapshot())); n > s.limit || n < s.limit/4 {
		t.Errorf("a snapshot of %d bytes, limit %d", n, s.limit)
	}
	restored := New()
	if err := restored.Restore(s.Snapshot()); err != nil || restored.size != s.size {
		t.Errorf("size %d, after a snapshot %d: %v", s.size, restored.size, err)
	}
	if got := write("1", `"x"`); got != OK {
		t.Errorf("a shorter value: %s", got)
	}
	full := Command{Op: Write, Key: parse(t, "1"), Value: parse(t, `"`+strings.Repeat("a", int(s.limit))+`"`)}
	if result := s.Apply(full); result.Status != Full {
		t.Errorf("a write beyond the limit returned %+v, want Full", result)
	}
	for i := range 1000 {
		s.Apply(Command{Op: Delete, Key: parse(t, strconv.Itoa(i))})
	}
	if s.size != 0 || s.Len() != 0 {
		t.Errorf("without keys: size %d, %d keys", s.size, s.Len())
	}
}

// An operation that has been added to complete, but not to execute, is not taken for another one.
func TestOperationWithoutACase(t *testing.T) {
	c := command(t, `{"op":"no_such_op","key":1,"from":2,"to":3}`)
	for _, present := range []Value{{}, c.From, c.To} {
		if result, change := execute(c, present); result.Status != Invalid || change != (effect{}) {
			t.Errorf("with the value %q: got %+v and the effect %+v", present, result, change)
		}
	}
}
