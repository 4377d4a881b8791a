package scenario

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestCutsComeFromTheRules(t *testing.T) {
	var start time.Duration
	results := play(t, &fakeCluster{}, func(s *Script) {
		start = s.cfg.Now()
		s.Drop(Campaign)
		s.Drop(From("n0"), AfterTerm(1))
		s.Drop(Sometimes(func(*Message) bool { return true })).Lift()
		s.Drop().Lift()
		s.Hold(From("n1"), To("n2"))
		time.Sleep(time.Second)
		s.Isolate("n2")
		time.Sleep(time.Second)
		votes := s.Pass(From("n2"), To("n0"), VoteReply, AfterTerm(7))
		time.Sleep(time.Second)
		votes.Lift()
		time.Sleep(time.Second)
		s.Reached()
	})
	var got []string
	for _, c := range results[0].Cuts {
		got = append(got, fmt.Sprint(c.Src, ">", c.Dest, " ", c.From-start, c.To-start))
	}
	want := []string{"n1>n2 0s 4s", "n0>n2 1s 4s", "n2>n0 1s 2s", "n2>n1 1s 4s", "n2>n0 3s 4s"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
