package run

import (
	"testing"
	"time"

	"maelraft/internal/bench/cluster/network/services"
	"maelraft/internal/bench/history"
)

func TestStalenessFollowsTheClients(t *testing.T) {
	s := newStaleness(time.Second)
	want := func(when string, now time.Duration, key string, view services.View) {
		t.Helper()
		if got := s.view(now, "n0", key); got != view {
			t.Errorf("%s: got view %d, want %d", when, got, view)
		}
	}
	serve := func(node string, outcome history.Outcome) {
		s.observe(history.Event{Node: node, Type: history.Invocation})
		s.observe(history.Event{Node: node, Type: string(outcome)})
	}
	s.observe(history.Event{Process: history.Nemesis, Type: string(history.Info)})
	want("while no client waits", time.Second, "k", services.Newest)
	s.observe(history.Event{Node: "n1", Type: history.Invocation})
	want("early in the load", time.Second-1, "k", services.Random)
	for range maxStale {
		want("while a client waits", time.Second, "k", services.Oldest)
	}
	serve("n0", history.Fail)
	serve("n2", history.OK)
	want("after many attempts", time.Second, "k", services.Newest)
	want("for another key", time.Second, "other", services.Oldest)
	serve("n0", history.OK)
	want("after a success", time.Second, "k", services.Oldest)
}
