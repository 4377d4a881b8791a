package members

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/history"
)

// TestAdminAnswers checks how Interpret handles valid and invalid replies.
func TestAdminAnswers(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		body, outcome  string
		unknown, fault bool
	}{
		{`{"type":"remove_ok","configuration":{"index":3,"voters":["n0"]}}`, "ok", false, false},
		{`{"type":"remove_ok","configuration":{"index":3,"voters":["n0"],"outgoing":["n1","n2"],"more":1}}`, "ok", false, false},
		{`{"type":"remove_ok","configuration":{"index":3,"voters":["n0"],"witnesses":["n0"]}}`, "malformed-reply", true, true},
		{`{"type":"remove_ok","configuration":{"index":3,"voters":[]}}`, "malformed-reply", true, true},
		{`{"type":"remove_ok","configuration":{"index":3,"voters":["n9"]}}`, "malformed-reply", true, true},
		{`{"type":"remove_ok"}`, "malformed-reply", true, true},
		{`{"type":"promote_ok","configuration":{"index":3,"voters":["n0"]}}`, "malformed-reply", true, true},
		{`{"type":"error","code":11}`, "temporarily-unavailable", false, false},
		{`{"type":"error","code":13}`, "crash", true, false},
		{`{"type":"error","code":14}`, "given-up", false, false},
		{`{"type":"error","code":22}`, "refused", false, false},
		{`{"type":"error","code":"22"}`, "unknown", true, true},
	} {
		r := network.Reply{Line: []byte(c.body)}
		if err := json.Unmarshal(r.Line, &r.Fields); err != nil {
			t.Fatal(err)
		}
		call := &Call{Type: AdminRemove, Node: "n1"}
		f := call.Interpret(r, protocol.Names(3))
		if call.Outcome() != c.outcome || call.Unknown() != c.unknown || (f != nil) != c.fault || (call.Answer != nil) != (c.outcome == "ok") {
			t.Errorf("%s: %s, unknown %v, %v", c.body, call.Outcome(), call.Unknown(), f)
		}
	}
	for text, want := range map[string]string{ // witnesses may be listed among the voters, or apart
		`"voters":["n1","n0"],"witnesses":["n1"]`:                        "[n0 n1] [] [n1]",
		`"voters":["n0"],"witnesses":["n1"]`:                             "[n0 n1] [] [n1]",
		`"voters":["n0"],"witnesses":["n1"],"outgoing":["n2","n0","n1"]`: "[n0] [n0 n1 n2] [n1]",
	} {
		r := network.Reply{Fields: map[string]json.RawMessage{"type": []byte(`"configuration_ok"`), "configuration": []byte("{" + text + "}")}}
		call := &Call{Type: AdminConfiguration}
		if f := call.Interpret(r, protocol.Names(3)); f != nil || fmt.Sprint(call.Answer.Voters, call.Answer.Outgoing, call.Answer.Witnesses) != want {
			t.Errorf("%s: %+v, %v", text, call.Answer, f)
		}
	}
	fields := Change{Type: AdminReplace, Voters: []string{"n1", "n2"}}.Fields()
	if fmt.Sprint(fields) != "map[voters:[n1 n2]]" {
		t.Error(fields)
	}
}

// TestSightings checks which configurations the calls confirm or make possible.
func TestSightings(t *testing.T) {
	t.Parallel()
	voters := func(index int64, ids ...string) *Configuration { return &Configuration{Index: index, Voters: ids} }
	ask := func(kind string, code history.Code, answer *Configuration) *Call {
		return &Call{Type: kind, Node: "n1", Code: code, Answer: answer, Target: Configuration{Voters: []string{"n9"}}, From: time.Second, To: 2 * time.Second}
	}
	seen := Sightings([]*Call{
		ask(AdminConfiguration, 0, voters(4, "n0")),
		ask(AdminRemove, 0, voters(5, "n1")),
		ask(AdminConfiguration, 0, voters(4, "n0")), // stale, or the earlier one was rolled back
		ask(AdminRemove, AdminNotNow, nil),
		ask(AdminRemove, history.Timeout, nil),
		ask(AdminConfiguration, history.Timeout, nil),
		ask(AdminConfiguration, 0, voters(5, "n1")),
	})
	var got []string
	for _, s := range seen {
		got = append(got, fmt.Sprint(s.at.Seconds(), s.configuration.Voters, s.sure))
	}
	want := "2 [n0] true, 2 [n1] true, 2 [n0] false, 1 [n9] false, 2 [n1] true"
	if text := strings.Join(got, ", "); text != want {
		t.Errorf("%s, want %s", text, want)
	}
}

func TestElectionTimeoutOfTheNodes(t *testing.T) {
	if got := ElectionTimeout(nil); got != defaultElectionTimeout {
		t.Errorf("%v for nodes that report no timeout", got)
	}
	said := []Sample{{ElectionTimeoutMS: 600}, {}, {ElectionTimeoutMS: 200}, {ElectionTimeoutMS: -5}, {ElectionTimeoutMS: 650}, {ElectionTimeoutMS: 1 << 60}}
	if got := ElectionTimeout(said); got != 600*time.Millisecond {
		t.Errorf("%v, want the median of the plausible values, 600 ms", got)
	}
}

func TestBoardNamesTheLatestLeader(t *testing.T) {
	t.Parallel()
	b := &Board{Now: func() time.Duration { return 3 * time.Second }}
	b.add(Sample{Node: "n0", Role: "leader", Term: 4})
	b.add(Sample{Node: "n0", Role: "follower", Term: 5})
	b.add(Sample{Node: "n1", Role: "leader", Term: 5})
	if b.Leader(0) != "n1" || b.Leader(4*time.Second) != "" || len(b.All()) != 3 {
		t.Error(b.Leader(0))
	}
}
