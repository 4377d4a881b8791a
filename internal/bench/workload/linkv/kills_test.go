package linkv

import (
	"math/rand/v2"
	"testing"

	"maelraft/internal/bench/history"
)

func newUnderKills() (*underKills, *rand.Rand) {
	return New(1, 200, true).ForKills().(*underKills), rand.New(rand.NewPCG(1, 0))
}

func TestNoUpdateHidesALostOne(t *testing.T) {
	w, draws := newUnderKills()
	type update struct {
		key   int
		value string
	}
	drawn, updated, retired := map[update]bool{}, map[int]bool{}, map[int]bool{}
	for range 5000 {
		if draws.IntN(100) == 0 {
			w.Retire()
			for key := range updated {
				retired[key] = true
			}
		}
		o := w.Next(draws)
		w.Observe(&history.Op{Operation: o, Outcome: history.OK})
		var u update
		switch o := o.(type) {
		case *Read:
			continue
		case *Write:
			u = update{o.Key, string(o.Value)}
			if retired[o.Key] {
				t.Fatalf("key %d is written after a kill", o.Key)
			}
		case *CAS:
			_, to := o.values()
			u = update{o.Key, string(to)}
		}
		if drawn[u] || u.key >= w.used {
			t.Fatalf("%v is drawn twice, or its key has no final read", u)
		}
		drawn[u], updated[u.key] = true, true
	}
}

func TestRetiredKeyIsReadUntilANodeServesThat(t *testing.T) {
	w, draws := newUnderKills()
	nextRead := func() *Read {
		for {
			if read, ok := w.Next(draws).(*Read); ok {
				return read
			}
		}
	}
	w.newValue(w.active[0])
	w.Retire()
	early := nextRead()
	w.Retire()
	w.Observe(&history.Op{Operation: early, Outcome: history.OK})
	isUnread := func() bool { return len(w.unread) > 0 && w.unread[0].number == 0 }
	if !isUnread() {
		t.Fatal("a read from before the last kill counts")
	}
	for range 20 {
		w.Observe(&history.Op{Operation: nextRead(), Outcome: history.Fail, Code: history.Timeout})
	}
	if !isUnread() {
		t.Fatal("a read that has timed out counts")
	}
	for range 20 {
		w.Observe(&history.Op{Operation: nextRead(), Outcome: history.Fail, Code: history.NotFound})
	}
	if len(w.unread) > 0 {
		t.Error("the reads do not return to the active keys")
	}
}
