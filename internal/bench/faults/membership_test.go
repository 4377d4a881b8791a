package faults

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/history"
)

// answering is a fake client whose replies come from a function.
type answering func(dest, kind string) (network.Reply, error)

func (a answering) Ask(_ context.Context, dest, kind string, _ map[string]any) (network.Reply, error) {
	return a(dest, kind)
}

// TestRequestChangeRetries checks which replies cause a retry, at which node, and how often.
func TestRequestChangeRetries(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		what    members.Change
		answers string // codes, or ok, joint or nothing; the last one repeats
		asks    string // first letters and nodes
		done    bool
	}{
		"at once":                 {members.Change{Type: members.AdminRemove}, "ok", "r1", true},
		"not now, busy, done":     {members.Change{Type: members.AdminRemove}, "11 30 ok", "r1 r2 r0", true},
		"the last voter":          {members.Change{Type: members.AdminRemove}, "22", "r1", false},
		"malformed":               {members.Change{Type: members.AdminRemove}, "12", "r1", false},
		"no member":               {members.Change{Type: members.AdminRemove}, "20", "r1", false},
		"given up":                {members.Change{Type: members.AdminReplace}, "14", "r1", false},
		"a learner is behind":     {members.Change{Type: members.AdminPromote}, "22 22 22 ok", "p1 p2 p0 p1", true},
		"it promoted itself":      {members.Change{Type: members.AdminPromote}, "22 21", "p1 p2", true},
		"is a learner already":    {members.Change{Type: members.AdminAddLearner}, "21", "a1", false},
		"never now":               {members.Change{Type: members.AdminRemove}, "11", "r1 r2 r0 r1 r2 r0 r1 r2 r0 r1", false},
		"nobody knows":            {members.Change{Type: members.AdminRemove}, "13 ok", "r1 c1", false},
		"no answer":               {members.Change{Type: members.AdminRemove}, "nothing ok", "r1 c1", false},
		"no answer, no look":      {members.Change{Type: members.AdminRemove}, "nothing nothing 11 ok", "r1 c1 c2 c0", false},
		"over when it is left":    {members.Change{Type: members.AdminReplace}, "joint joint joint ok", "r1 c1 c1 c1", true},
		"unknown, and it goes on": {members.Change{Type: members.AdminReplace}, "13 joint ok", "r1 c1 c1", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var asks []string
			script := strings.Fields(c.answers)
			h := history.NewRecorder()
			m := &Membership{Nodes: protocol.Names(3), Recorder: h, Limit: time.Minute, Patient: time.Second, Pause: 100 * time.Millisecond}
			m.Client = answering(func(dest, kind string) (network.Reply, error) {
				asks = append(asks, kind[:1]+dest[1:])
				answer := script[0]
				script = script[min(1, len(script)-1):]
				text := fmt.Sprintf(`{"type":"error","code":%s}`, answer)
				switch answer {
				case "nothing":
					return network.Reply{}, context.DeadlineExceeded
				case "ok":
					text = fmt.Sprintf(`{"type":"%s_ok","configuration":{"index":2,"voters":["n2"]}}`, kind)
				case "joint":
					text = fmt.Sprintf(`{"type":"%s_ok","configuration":{"index":1,"voters":["n2"],"outgoing":["n1"]}}`, kind)
				}
				r := network.Reply{Line: []byte(text)}
				return r, json.Unmarshal(r.Line, &r.Fields)
			})
			done := m.requestChange(t.Context(), moveJoin, c.what, []string{"n1", "n2", "n0"})
			if got := strings.Join(asks, " "); got != c.asks || done != c.done {
				t.Errorf("%s: %s, done %v; want %s, %v", name, got, done, c.asks, c.done)
			}
			if n := len(m.Calls); n != len(asks) {
				t.Errorf("%s: %d requests are recorded of %d", name, n, len(asks))
			}
		})
	}
}

// Every move is a valid change and leaves a voter with data.
func TestDrawMove(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(7)
	for name, c := range map[string]struct {
		now  members.Configuration
		want string // the kinds that can be drawn
	}{
		"all vote":         {members.Configuration{Voters: nodes}, "leave shrink transfer"},
		"some vote":        {members.Configuration{Voters: nodes[:4], Learners: nodes[4:5]}, "grow join leave replace shrink transfer witness"},
		"one votes":        {members.Configuration{Voters: nodes[:1]}, "grow join replace"},
		"one, and a third": {members.Configuration{Voters: nodes[:2], Witnesses: nodes[1:2]}, "grow join leave replace"},
		"all are members":  {members.Configuration{Voters: members.SortedSet(nodes[:5], nodes[6:]), Learners: nodes[5:6], Witnesses: nodes[6:]}, "grow join leave replace shrink transfer"},
	} {
		seen := map[string]int{}
		sizes := map[int]bool{}
		for k := range 2000 {
			kind, steps := drawMove(clock.Stream(uint64(k), "nemesis", name), nodes, c.now)
			seen[kind]++
			after := c.now
			for _, s := range steps {
				after = s.Target(after)
			}
			checkMove(t, name, kind, c.now, after, nodes)
			sizes[len(after.Voters)] = true
		}
		var kinds []string
		for kind, n := range seen {
			if kinds = append(kinds, kind); n < 2000/len(seen)*3/4 && kind != moveTransfer || kind == moveTransfer && (n < 150 || n > 250) {
				t.Errorf("%s: %s was drawn %d times", name, kind, n)
			}
		}
		slices.Sort(kinds)
		if got := strings.Join(kinds, " "); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
		if name == "some vote" && len(sizes) != 7 {
			t.Errorf("%s: sizes %v", name, sizes)
		}
	}
	if kind, steps := drawMove(clock.Stream(1, "nemesis", ""), nodes[:1], members.Configuration{Voters: nodes[:1]}); steps != nil {
		t.Errorf("a single node can %s", kind)
	}
}

func checkMove(t *testing.T, name, kind string, before, after members.Configuration, nodes []string) {
	t.Helper()
	grown := len(after.Voters) - len(before.Voters)
	right := map[string]bool{
		moveJoin: grown == 1, moveGrow: grown > 0, moveShrink: grown < 0, moveTransfer: fmt.Sprint(before) == fmt.Sprint(after),
		moveReplace: !slices.Equal(before.Voters, after.Voters), moveWitness: len(after.Witnesses) == 1,
		moveLeave: len(slices.Concat(after.Voters, after.Learners)) < len(slices.Concat(before.Voters, before.Learners)),
	}[kind]
	if len(after.Data()) == 0 || !right || len(members.Without(after.Witnesses, after.Voters)) > 0 {
		t.Errorf("%s: %s leads from %+v to %+v", name, kind, before, after)
	}
	if all := slices.Concat(after.Voters, after.Learners); len(members.SortedSet(all)) != len(all) || len(members.SortedSet(nodes, all)) != len(nodes) {
		t.Errorf("%s: %s leads to %+v", name, kind, after)
	}
}
