package page

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/workload/linkv"
)

// crowdedJournal has seven terms with one entry each, which reaches all nodes. Then three nodes
// lead at once. At 0.9 s there is a message of each kind that has internal fields.
func crowdedJournal(nodes []string) *journal {
	j := &journal{}
	j.send(-10*ms, "c0", "n0", "init", `"msg_id":1`)
	// The terms 1 and 7 are neighbors in the log, and the player has six colors.
	terms := []int{0, 1, 7, 8, 9, 10, 11, 12}
	for prev, term := range terms[1:] {
		at := time.Duration(prev+1) * 50 * ms
		for _, follower := range nodes[1:] {
			id := j.send(at, "n0", follower, "append_entries", `"msg_id":%d,"term":%d,`+
				`"prev_log_index":%d,"prev_log_term":%d,"leader_commit":%[3]d,"entries":[`+
				`{"term":%[2]d,"op":{"type":"write","key":%[3]d,"value":4}}]`,
				j.lines, term, prev, terms[prev])
			j.send(at+11*ms, follower, "n0", "append_entries_res",
				`"in_reply_to":%d,"term":%d,"success":true`, id, term)
		}
	}
	for i, leader := range nodes[1:4] {
		j.send(time.Duration(500+10*i)*ms, leader, "n0", "append_entries",
			`"term":%d,"prev_log_index":7,"prev_log_term":12,"entries":[]`, 13+i)
	}
	const stamp = `"stamp":{"SentAt":581377080,"Echo":0}`
	j.send(900*ms, "c1", "n0", "cas", `"msg_id":1,"key":2,"from":1,"to":3`)
	j.send(900*ms, "n0", "c2", "read_ok", `"in_reply_to":1,"value":9007199254740993`)
	j.send(900*ms, "n4", "n0", "forward", `"msg_id":8,"request":{"type":"read","key":2,"msg_id":1}`)
	j.send(900*ms, "n4", "n0", "read_index", `"term":12,"message":{"Round":5426816378},%s`, stamp)
	j.send(900*ms, "n4", "n0", "propose", `"term":12,"message":{"After":0,"Commands":[{"Seq":5,`+
		`"Command":{"client":"c3","id":1,"op":"write","key":2,"value":0}}]},%s`, stamp)
	j.send(900*ms, "n4", "n1", "relay", `"from":"n4","to":"n0","heard":"",`+
		`"body":{"type":"read_index","term":12,"message":{"Round":5426816378},%s}`, stamp)
	j.send(900*ms, "n4", "n0", "proxy", `"number":3,"life":7,"patience_us":1000,"client":"c4",`+
		`"body":{"type":"cas","key":2,"from":0,"to":1}`)
	j.send(900*ms, "n4", "n0", "note", `"msg_id":9,"text":"a,\"}%s"`, strings.Repeat("x", maxBody))
	return j
}

// crowdedStory is a failed run of lin-kv in which everything competes for room. It needs five nodes
// or more. Each node serves three operations at once, and the finding cites ten of them.
func crowdedStory(nodes int) result.Story {
	s := validStory(nodes, crowdedJournal(protocol.Names(nodes)))
	s.Result.Workload, s.Ops = "lin-kv", nil
	pair := func(value string) linkv.Pair {
		return linkv.Pair{Key: 2, Value: json.RawMessage(value)}
	}
	add := func(node string, end time.Duration, o history.Op) {
		o.Node, o.Client = node, fmt.Sprint("c", 100+len(s.Ops))
		o.Invoked = history.Moment{Index: len(s.Ops), Time: 600 * ms}
		o.Returned = history.Moment{Index: 1000 + len(s.Ops), Time: end}
		s.Ops = append(s.Ops, &o)
	}
	for _, node := range s.Nodes {
		add(node, 700*ms, history.Op{Operation: &linkv.Write{Pair: pair("0")}, Outcome: history.OK})
		add(node, 700*ms, history.Op{Operation: &linkv.Read{Pair: pair("0")}, Outcome: history.OK})
		add(node, 700*ms, history.Op{
			Operation: &linkv.CAS{Pair: pair("[1,3]")},
			Outcome:   history.Fail, Code: history.Precondition,
		})
	}
	add("n2", 710*ms, history.Op{
		Operation: &linkv.Read{Pair: pair("null")}, Outcome: history.Fail, Code: history.NotFound,
	})
	cited := s.Ops[len(s.Ops)-10:]
	failWith(&s, checker.Anomaly{
		Name: "not-linearizable", Ops: cited, Blamed: cited[9:], Page: "<html></html>",
	})
	return s
}

// crowdedReplay is a finding of the search whose only caption has 650 characters.
func crowdedReplay() result.Story {
	s := crowdedStory(9)
	s.Virtual = true
	s.Captions = []result.Caption{
		{At: 710 * ms, Text: strings.Repeat("n2 answers the read late. ", 25)},
	}
	return s
}

func TestALongCaptionStaysWhole(t *testing.T) {
	t.Parallel()
	s := crowdedReplay()
	if all, opening := listEvents(s, nil, nil); all[opening].Text != s.Captions[0].Text {
		t.Errorf("the caption is %q", all[opening].Text)
	}
}
