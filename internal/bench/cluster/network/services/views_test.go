package services_test

import (
	"testing"

	"maelraft/internal/bench/cluster/network/services"
)

func TestViews(t *testing.T) {
	s, view := services.New(services.Options{Seed: 1})["seq-kv"], services.Oldest
	s.SetViews(func(string, string) services.View { return view })
	wantRead := func(when, client, value string) {
		t.Helper()
		if got := string(ask(t, s, client, read, "k").Value); got != value {
			t.Errorf("%s, %s reads %s, want %s", when, client, got, value)
		}
	}
	ask(t, s, "n0", write, "k", 0)
	for i := range 20 {
		ask(t, s, "n1", write, "k", i+1)
	}
	wantRead("after its own write", "n0", "0")
	ask(t, s, "n0", cas, "k", 0, 0)
	wantRead("after an unchanging cas", "n0", "0")
	ask(t, s, "n0", cas, "k", 20, 21)
	wantRead("after a cas from the newest value", "n0", "21")
	view = services.Newest
	wantRead("with the newest view", "n2", "21")
	view = services.Oldest
	wantRead("after it has seen the newest state", "n2", "21")
}
