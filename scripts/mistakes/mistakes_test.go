package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestExceptionsAreInTheManual(t *testing.T) {
	for _, e := range exceptions {
		text, err := os.ReadFile(filepath.Join("..", "..", e.page))
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(strings.Join(strings.Fields(string(text)), " "), e.sentence) {
			t.Errorf("%s does not say %q, on which the exception %q rests",
				e.page, e.sentence, e.name)
		}
	}
}

func TestLedgerVerdicts(t *testing.T) {
	var l ledger
	member, stray := &origin{label: "member"}, &origin{label: "copy", foreign: true}
	kept, unanswered, foreign := l.next(member), l.next(member), l.next(stray)
	allowed, late := l.next(&origin{exception: loneFounder}), l.next(member)
	for _, number := range []int{kept, foreign, allowed, late} {
		l.acknowledge(number)
	}
	for _, c := range []struct {
		name          string
		state         []int
		count         int
		verdict       string
		usesException bool
	}{
		{"all writes", []int{kept, allowed, late}, 4, "", false},
		{"a write without a reply", []int{kept, unanswered, allowed, late}, 4, "", false},
		{"a lost write", []int{allowed, late}, 4, verdictLost, false},
		{"a write after the count", []int{kept, allowed}, 3, "", false},
		{"an allowed loss", []int{kept, late}, 4, "", true},
		{"a loss beside an allowed one", []int{kept}, 4, verdictLost, true},
		{"a foreign write", []int{kept, foreign, allowed, late}, 4, verdictForeign, false},
		{"a write that was never sent", []int{kept, allowed, late, 99}, 4, verdictForeign, false},
	} {
		state := map[int]bool{}
		for _, number := range c.state {
			state[number] = true
		}
		used, f := l.check(state, c.count)
		if f == nil {
			f = &failure{}
		}
		if f.verdict != c.verdict || slices.Contains(used, loneFounder) != c.usesException {
			t.Errorf("%s: got %+v and %d exceptions, want %q", c.name, f, len(used), c.verdict)
		}
	}
}

// Make long runs the default seeds of its target.
func TestMakeMeetsEachIncident(t *testing.T) {
	text, err := os.ReadFile(filepath.Join("..", "long.mk"))
	if err != nil {
		t.Fatal(err)
	}
	want := fmt.Sprintf("mistakes: SEEDS = %d\n", len(incidents))
	if !strings.Contains(string(text), want) {
		t.Errorf("long.mk lacks %q", want)
	}
}
