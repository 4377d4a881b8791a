package history

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// The bench and Maelstrom record partitions in different formats, and Apart understands both.
func TestApartReadsBothFormats(t *testing.T) {
	t.Parallel()
	const ours = `{"workload":"any","nodes":["n0"]}
{"process":"nemesis","type":"info","f":"start-partition","value":{"kind":"one","grudge":{"n0":["n1","n10"],"n2":["n0"]}}}
{"process":"nemesis","type":"info","f":"start-kill","value":{"kind":"kill one","nodes":["n1"]}}
{"process":"nemesis","type":"info","f":"stop-kill","value":{"kind":"kill one","nodes":["n1"]}}
{"process":"nemesis","type":"info","f":"stop-partition","value":{"kind":"one"}}
`
	const official = `{:process :nemesis :f :start-partition :value :one}
{:process :nemesis :f :start-partition :value [:isolated {"n0" #{"n1" "n10"}, "n2" #{"n0"}}]}
{:process :nemesis :f :stop-partition :value nil}
{:process :nemesis :f :stop-partition :value :network-healed}
`
	for text, want := range map[string]string{
		ours:     "[n1 n2 n10] [n1 n2 n10] [n1 n2 n10] []",
		official: "[] [n1 n2 n10] [] []",
	} {
		h, err := readText(text)
		if err != nil {
			t.Fatal(err)
		}
		var apart []string
		for _, n := range h.Notes {
			apart = append(apart, fmt.Sprint(h.Apart("n0", n.Moment)))
		}
		if got := strings.Join(apart, " "); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// Each kill starts a new run, which may have lost the state of the previous one.
func TestLivesEndWithKills(t *testing.T) {
	t.Parallel()
	text := `{"workload":"any","nodes":["n0","n1"]}` + "\n"
	for i, node := range []string{"n0", "n1", "kill n0", "n0", "n1", "kill n1", "kill n0", "kill n0", "n0"} {
		if victim, kill := strings.CutPrefix(node, "kill "); kill {
			text += fmt.Sprintf(`{"process":"nemesis","type":"info","f":"start-kill","value":{"nodes":[%q]}}`+"\n", victim)
		} else {
			text += fmt.Sprintf(`{"process":%d,"type":"invoke","node":%q,"f":"read"}`+"\n", i, node)
		}
	}
	h, err := readText(text)
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(h.Lives(h.Ops)); got != "[[0] [2] [] [4] [1 3]]" {
		t.Error(got)
	}
}

func TestReplyAcrossAKillBelongsToNeitherRun(t *testing.T) {
	t.Parallel()
	h := &History{
		Nodes: []string{"n0"},
		Notes: []Note{{Moment{Index: 3}, "start-kill", []byte(`{"nodes":["n0"]}`)}},
	}
	for _, at := range [][2]int{{0, 5}, {1, 2}, {4, 6}} {
		h.Ops = append(h.Ops, &Op{
			Node: "n0", Outcome: OK, Invoked: Moment{Index: at[0]}, Returned: Moment{Index: at[1]},
		})
	}
	if got := fmt.Sprint(h.Lives(h.Ops)); got != "[[0] [1] [2]]" {
		t.Error(got)
	}
}

// A moment is not calm during a fault or shortly before one.
func TestCalm(t *testing.T) {
	t.Parallel()
	h := &History{}
	for i, f := range []string{"start-kill", "start-partition", "stop-kill", "stop-partition", "start-slow", "stop-slow", Talk} {
		h.Notes = append(h.Notes, Note{Index: 10 * (i + 1), Time: time.Duration(10 * (i + 1)), F: f})
	}
	for at, want := range map[int]bool{1: true, 8: false, 15: false, 25: false, 35: false, 42: true, 48: false, 55: false, 61: true, 75: true} {
		if got := h.Calm(Moment{Index: at, Time: time.Duration(at)}, 5); got != want {
			t.Errorf("at %d: %v", at, got)
		}
	}
}

// Talk returns which nodes sent to which, or nil if the history has no such note.
func TestTalk(t *testing.T) {
	t.Parallel()
	h := &History{Notes: []Note{{F: "start-partition"}}}
	if to := h.Talk(); to != nil {
		t.Error(to)
	}
	h.Notes = append(h.Notes, Note{F: Talk, Value: []byte(`{"n0":["n1"]}`)})
	if to := h.Talk(); fmt.Sprint(to) != "map[n0:[n1]]" {
		t.Error(to)
	}
}
