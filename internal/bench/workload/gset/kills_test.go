package gset

import (
	"math/rand/v2"
	"testing"
)

func TestNoElementFromBeforeAKillIsRepeated(t *testing.T) {
	w, draws := New(true).ForKills().(underKills), rand.New(rand.NewPCG(1, 0))
	for range 100 {
		w.Next(draws)
	}
	w.Retire()
	before, adds := w.added, 0
	for range 1000 {
		if add, ok := w.Next(draws).(*Add); ok {
			adds++
			if add.Element < before {
				t.Fatalf("element %d is repeated", add.Element)
			}
		}
	}
	if adds == w.added-before {
		t.Error("no later element is repeated")
	}
}
