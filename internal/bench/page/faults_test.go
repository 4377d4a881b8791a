package page

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/result"
)

func onNodes(id int, name string, nodes ...string) faults.Active {
	return faults.Active{ID: id, Name: name, Nodes: nodes}
}

// phaseOf returns a phase with some faults, none of which cuts a link.
func phaseOf(at time.Duration, active ...faults.Active) faults.Phase {
	p := faults.Phase{At: at, Active: active}
	for _, a := range active {
		p.Kind = a.Name
		if a.Name == faults.Pause {
			p.Paused = append(p.Paused, a.Nodes...)
		} else {
			p.Down = append(p.Down, a.Nodes...)
		}
	}
	return p
}

// cutPhase returns a phase whose only fault is a new one that cuts some links.
func cutPhase(at time.Duration, name string, cut network.Grudge, nodes []string) faults.Phase {
	p := phaseOf(at, faults.Active{ID: int(at), Name: name, Links: cut.Words(nodes)})
	p.Grudge = cut
	return p
}

// overlapStory has a leader n0 that is paused, and then loses its power. Meanwhile its follower n1
// is wiped, and a loss starts that never ends. In the end, n1 leads.
func overlapStory() result.Story {
	j := &journal{}
	const entries = `"msg_id":1,"term":%d,"prev_log_index":%d,"leader_commit":%d,"entries":[%s]`
	j.send(100*ms, "n0", "n1", "append_entries", entries, 1, 0, 1, `{"term":1},{"term":1}`)
	j.send(111*ms, "n1", "n0", "append_entries_res", `"in_reply_to":1,"term":1,"success":true`)
	j.WriteString(`{"id":99,"src":"n2","dest":"n0","type":"note","sent_ns":550000000,` +
		`"lost_ns":550000000,"lost_to":"kill","body":{"text":"\u003cb\u003e\u0026"}}` + "\n")
	j.send(950*ms, "n1", "n2", "append_entries", entries, 2, 1, 0, `{"term":2}`)
	s := validStory(3, j)
	cut, wipe := onNodes(2, "power-cut", "n0"), onNodes(3, "wipe", "n1")
	loss := faults.Active{ID: 4, Name: "loss", Links: "all links", Value: "30%"}
	s.Phases = []faults.Phase{
		{},
		phaseOf(300*ms, onNodes(1, "pause", "n0")), phaseOf(400 * ms),
		phaseOf(500*ms, cut), phaseOf(600*ms, cut, wipe), phaseOf(700*ms, cut),
		phaseOf(750*ms, cut, loss), phaseOf(800*ms, loss),
	}
	for _, at := range []time.Duration{200, 450, 501} {
		s.Samples = append(s.Samples, members.Sample{At: at * ms, Node: "n0", Role: "leader", Term: 1})
	}
	s.Samples = append(s.Samples, members.Sample{At: 900 * ms, Node: "n0", Role: "follower", Term: 1})
	return s
}

// manyFaultsStory has n kills, each of which overlaps the next, and a message at each.
func manyFaultsStory(n int) result.Story {
	j, phases := &journal{}, []faults.Phase{{}}
	var active []faults.Active
	for i := range n {
		at := time.Duration(i+1) * 20 * ms
		j.send(at, "n2", "n2", "tick", `"fault":%d`, i+1)
		active = append(active, onNodes(i, "kill", fmt.Sprint("n", i%2)))
		phases = append(phases, phaseOf(at, active[max(i-1, 0):]...))
	}
	s := validStory(3, j)
	s.Phases = phases
	return s
}

func mustPage(t *testing.T, s result.Story) view {
	t.Helper()
	p, err := newView(s)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestEachFaultHasItsOwnRow(t *testing.T) {
	t.Parallel()
	p := mustPage(t, overlapStory())
	var got []string
	for _, f := range p.Data.Faults {
		got = append(got,
			fmt.Sprintf("%d %s %vms-%vms %s [%s]", f.Number, f.Kind, f.From, f.To, f.Who, f.Leader))
	}
	want := []string{
		"1 pause 300ms-400ms n0 [n0]", "2 power-cut 500ms-800ms n0 [n0]",
		"3 wipe 600ms-700ms n1 []", "4 loss 750ms-1000ms all links, 30% []",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the rows are\n%s", strings.Join(got, "\n"))
	}
	if got := p.Data.Phases[4].Faults; !slices.Equal(got, []int{2, 3}) {
		t.Errorf("the phase of the wipe has the faults %v", got)
	}
}

func TestLinksLeadToTheirOwnFault(t *testing.T) {
	t.Parallel()
	for _, n := range []int{1, 11, maxFaultWindows, maxFaultWindows + 1, maxFaults + 50} {
		p := mustPage(t, manyFaultsStory(n))
		times := map[string]float64{}
		for _, w := range p.Data.Windows {
			times["#"+strings.ReplaceAll(w.Label, " ", "-")] = w.Focus
		}
		for i, m := range p.Data.Player.Marks {
			times[fmt.Sprint("#mark-", i)] = m.At
		}
		for _, f := range p.Data.Faults {
			if f.From < p.Data.Player.From && f.Link == "" {
				continue
			}
			if times[f.Link] != f.From {
				t.Errorf("fault %d of %d links to %q at %v ms", f.Number, n, f.Link, times[f.Link])
			}
		}
	}
}

// A role ends with a kill or a pause, and only a later reply starts another.
func TestStoppedNodeHasNoRole(t *testing.T) {
	t.Parallel()
	n0 := mustPage(t, overlapStory()).Data.Strips[0]
	wantRoles := []roleData{
		{100, 300, "leader", 1}, {450, 500, "leader", 1}, {900, 1000, "follower", 1},
	}
	wantStops := []stopData{{300, 400, "paused"}, {500, 800, "killed"}}
	if !slices.Equal(n0.Roles, wantRoles) || !slices.Equal(n0.Stops, wantStops) {
		t.Errorf("the roles are %v, and the stops %v", n0.Roles, n0.Stops)
	}
}

func TestUnescapeHTML(t *testing.T) {
	t.Parallel()
	const text, want = `"\u003c\\u003c\\\u003e\u0026\u0022"`, `"<\\u003c\\>&\u0022"`
	if got := unescapeHTML(text); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
