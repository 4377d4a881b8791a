package history

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"maelraft/internal/testkit/testseed"
)

// A Set has the listed integers in any order and detects duplicates. A map of counts is the oracle.
func TestSetMatchesList(t *testing.T) {
	testseed.Check(t, func(t *rapid.T) {
		list := rapid.SliceOfN(rapid.IntRange(-3, 12), 0, 20).Draw(t, "list")
		count := map[int]int{}
		for _, n := range list {
			count[n]++
		}
		text, _ := json.Marshal(list)
		var s Set
		if err := json.Unmarshal(text, &s); err != nil {
			t.Fatal(err)
		}
		if got, want := slices.Collect(s.Elements.All()), slices.Sorted(maps.Keys(count)); !slices.Equal(got, want) {
			t.Fatalf("%v, want %v", got, want)
		}
		for n := range 20 {
			if s.Elements.Has(n) != (count[n] > 0) || s.Twice.Has(n) != (count[n] > 1) {
				t.Fatalf("%d is wrong in %+v", n, s)
			}
		}
		if s.Elements.Len() != len(count) {
			t.Fatalf("%+v has %d elements", s, s.Elements.Len())
		}
		written, err := json.Marshal((*Compact)(&s))
		if err != nil {
			t.Fatal(err)
		}
		var again Compact
		if err := json.Unmarshal(written, &again); err != nil || !reflect.DeepEqual(Set(again), s) {
			t.Fatalf("%s is %+v, %v; was %+v", written, again, err, s)
		}
	})
}

func TestRangesAddAndSubtract(t *testing.T) {
	testseed.Check(t, func(t *rapid.T) {
		draw := rapid.SliceOfN(rapid.IntRange(0, 15), 0, 16)
		a, b := draw.Draw(t, "a"), draw.Draw(t, "b")
		left, _ := NewRanges(a...)
		right, _ := NewRanges(b...)
		plus, minus, and := left.Plus(right), left.Minus(right), left.And(right)
		for n := range 16 {
			inA, inB := slices.Contains(a, n), slices.Contains(b, n)
			if plus.Has(n) != (inA || inB) || minus.Has(n) != (inA && !inB) || and.Has(n) != (inA && inB) {
				t.Fatalf("%v and %v: %v, %v, %v", left, right, plus, minus, and)
			}
		}
		if left.Add(right); !slices.Equal(left, plus) {
			t.Fatalf("adding %v gives %v, want %v", right, left, plus)
		}
		for i, part := range plus {
			if i > 0 && plus[i-1].To+1 >= part.From {
				t.Fatalf("%v has no gap", plus)
			}
		}
	})
}

func TestSetsInFiles(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ listed, written string }{
		{`[0,1,2,3,43]`, `[[0,3],43]`},
		{`[ 3, 1,2 , 0 ]`, `[[0,3]]`},
		{`[]`, `[]`},
		{`null`, `null`},
		{`[5,5,5,6]`, `[[5,6],5]`},
		{`["1",1,1.0,[2,3],null]`, `[1,["\"1\""],["1.0"],["[2,3]"],["null"]]`},
		{`[123456789012345678901]`, `[["123456789012345678901"]]`},
	} {
		var s Set
		if err := json.Unmarshal([]byte(c.listed), &s); err != nil {
			t.Errorf("%s: %v", c.listed, err)
		}
		text, err := json.Marshal((*Compact)(&s))
		if err != nil || string(text) != c.written {
			t.Errorf("%s is written as %s, %v; want %s", c.listed, text, err, c.written)
		}
		var again Compact
		if err := json.Unmarshal(text, &again); err != nil || !reflect.DeepEqual(Set(again), s) {
			t.Errorf("%s is read as %+v, %v; was %+v", text, again, err, s)
		}
	}
	for _, bad := range []string{
		`3`, `{}`, `[[3,2]]`, `[[1,2,3]]`, `[{}]`, `["a"]`, `[null]`, `[[null,3]]`,
		`[[-9223372036854775807,9223372036854775807]]`,
	} {
		var c Compact
		if json.Unmarshal([]byte(bad), &c) == nil {
			t.Errorf("%s is read as %+v", bad, c)
		}
	}
	for _, bad := range []string{`3`, `{}`, `"a"`} {
		var s Set
		if json.Unmarshal([]byte(bad), &s) == nil {
			t.Errorf("%s is read as %+v", bad, s)
		}
	}
}

// elements is an operation whose value is a set.
type elements struct{ set Set }

func (e *elements) Entry() Entry { return Entry{F: "read", Value: (*Compact)(&e.set)} }

// A pair is a range in the bench's files, but a non-integer element in Maelstrom's.
func TestPairsInFiles(t *testing.T) {
	t.Parallel()
	setHeader := strings.Replace(header, "lin-kv", "g-set", 1)
	for text, foreign := range map[string]bool{
		`{:type :invoke :process 0 :f :read} {:type :ok :process 0 :f :read :value [[1 3]]}`: true,
		setHeader + `{"type":"invoke","process":0,"f":"read"}` + "\n" +
			`{"type":"ok","process":0,"f":"read","value":[[1,3]]}` + "\n": false,
	} {
		in, err := NewReader(strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		h, err := in.Read(func(string) Operation { return &elements{} })
		if err != nil {
			t.Fatal(err)
		}
		if set := h.Ops[0].Operation.(*elements).set; (len(set.Foreign) > 0) != foreign || set.Elements.Has(2) == foreign {
			t.Errorf("%s: %+v", text, set)
		}
	}
}

// A Set keeps only a bounded amount of non-integer elements.
func TestForeignElementsAreBounded(t *testing.T) {
	t.Parallel()
	element := fmt.Sprintf("%q,", strings.Repeat("x", 1000))
	var s Set
	if err := json.Unmarshal([]byte("["+strings.Repeat(element, 100)+"1]"), &s); err != nil {
		t.Fatal(err)
	}
	text, _ := json.Marshal((*Compact)(&s))
	if len(text) > 2*maxForeign*maxText || !s.Elements.Has(1) {
		t.Errorf("%d bytes are left", len(text))
	}
}

// Decoding long lists is a hot path during a test.
func BenchmarkSet(b *testing.B) {
	text := []byte("[0")
	for n := range 30_000 {
		text = fmt.Appendf(text, ",%d", n^3)
	}
	text = append(text, ']')
	for b.Loop() {
		var s Set
		if err := json.Unmarshal(text, &s); err != nil {
			b.Fatal(err)
		}
	}
	b.SetBytes(int64(len(text)))
}
