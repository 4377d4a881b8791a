package page

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
)

// eventsStory has each kind of event. n0 and then n1 lead, and no node answers status. n3 is slow
// during seven other faults, n4 is removed while n2 becomes a witness, and in the end n1 crashes.
func eventsStory() result.Story {
	s := failoverStory()
	s.Nodes = append(s.Nodes, "n3", "n4")
	s.Phases = []faults.Phase{{}}
	active := []faults.Active{{ID: 1, Name: faults.Slow, Nodes: []string{"n3"}, Line: 10}}
	for i := range 8 {
		s.Phases = append(s.Phases, faults.Phase{At: time.Duration(200+i) * ms, Active: active})
		active = append(active, faults.Active{ID: 2 + i, Name: "loss", Links: "all links"})
	}
	s.Phases = append(s.Phases, phaseOf(300*ms), phaseOf(550*ms, onNodes(20, "kill", "n0")))
	s.Calls = []*members.Call{{
		Type: members.AdminRemove, Node: "n4", Move: "shrink", Asked: "n0",
		From: 400 * ms, To: 450 * ms,
		Answer: &members.Configuration{Voters: s.Nodes[:4], Witnesses: []string{"n2"}},
	}}
	s.ChangesMembers = true
	s.Conclude()
	s.Result.Figures = s.Measure()
	s.Crash, s.LacksVerdict = &result.Crash{Node: "n1", At: 900 * ms}, true
	s.Result.Conclude(result.Causes{{
		Text: "node n1 ended", Subject: subject.Of(subject.Failure, ""), Crash: true,
		Official: checker.Unknown, Strict: checker.Unknown,
	}})
	return s
}

// Without a journal, the leaders are those that the bench has overheard.
func TestLeadersWithoutMessages(t *testing.T) {
	t.Parallel()
	s := validStory(3, &journal{})
	s.Leaders = []members.Sample{{At: ms, Node: "n0", Term: 1}, {At: 9 * ms, Node: "n1", Term: 2}}
	var got []string
	for _, e := range mustPage(t, s).Data.Player.Marks {
		got = append(got, fmt.Sprintf("%s %v %.0f-%.0f", e.Kind, e.Nodes, e.At, e.To))
	}
	if want := []string{"leader [n0] 1-9", "leader [n1] 9-1000"}; !slices.Equal(got, want) {
		t.Errorf("the events are %q, want %q", got, want)
	}
}
