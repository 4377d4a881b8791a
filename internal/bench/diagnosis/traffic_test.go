package diagnosis

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/workload/broadcast"
	"maelraft/internal/bench/workload/counter"
	"maelraft/internal/bench/workload/kafka"
)

// staleJournal has a write of n1 and a read of n0 that does not see it.
const staleJournal = `{"id":0,"src":"c1","dest":"n0","type":"read","sent_ns":1,"received_ns":1,"body":{"msg_id":1}}
{"id":1,"src":"n1","dest":"seq-kv","type":"write","sent_ns":2,"received_ns":3,"body":{"msg_id":1,"key":"k","value":5}}
{"id":2,"src":"seq-kv","dest":"n1","type":"write_ok","sent_ns":3,"received_ns":4,"body":{"in_reply_to":1}}
{"id":3,"src":"n0","dest":"seq-kv","type":"read","sent_ns":4,"received_ns":5,"body":{"msg_id":7,"key":"k"}}
{"id":4,"src":"seq-kv","dest":"n0","type":"error","sent_ns":5,"received_ns":6,"body":{"in_reply_to":7,"code":20}}
{"id":5,"src":"n0","dest":"c1","type":"read_ok","sent_ns":7,"received_ns":7,"body":{"in_reply_to":1,"value":0}}
{"id":6,"src":"n0","dest":"n1","type":"gossip","sent_ns":8,"dropped_ns":9,"body":{"msg_id":8,"all":{"n0":[1,2]}}}
{"note":"7 messages"}
`

var twoNodes = history.Header{Nodes: []string{"n0", "n1"}}

func TestStaleNeedsEveryWrite(t *testing.T) {
	isStale := func(m *message) bool { return m.stale }
	for name, c := range map[string]struct {
		journal string
		want    bool
	}{
		"all messages":      {staleJournal, true},
		"a reply to nobody": {strings.Replace(staleJournal, `"msg_id":1,"key"`, `"key"`, 1), false},
		"a gap":             {"damaged\n" + staleJournal, false},
	} {
		traffic := readTraffic(strings.NewReader(c.journal), &history.History{Header: twoNodes})
		if got := slices.ContainsFunc(traffic.all, isStale); got != c.want {
			t.Errorf("%s: stale is %v", name, got)
		}
	}
}

func TestPacketsAreNoEvidence(t *testing.T) {
	for kind, isEvidence := range map[string]bool{"gossip": true, "ip_packet": false} {
		journal := strings.Replace(staleJournal, "gossip", kind, 1)
		traffic := readTraffic(strings.NewReader(journal), &history.History{Header: twoNodes})
		if traffic.complete != isEvidence || (len(traffic.betweenNodes()) > 0) != isEvidence {
			t.Errorf("%s: complete is %v, with %v", kind, traffic.complete, traffic.betweenNodes())
		}
	}
}

func TestIdleCASStoresNothing(t *testing.T) {
	journal := strings.NewReplacer(
		`"type":"read","sent_ns":4`, `"type":"cas","sent_ns":4`, `"error"`, `"cas_ok"`,
		`"msg_id":7,`, `"msg_id":7,"from":3,"to":3,`,
	).Replace(staleJournal)
	s := readTraffic(strings.NewReader(journal), &history.History{Header: twoNodes}).store
	if got := s.latest[slot{"seq-kv", `"k"`}].value; got != "5" {
		t.Errorf("the key has %s, want 5", got)
	}
}

// No message of a node makes a rule panic.
func FuzzRules(f *testing.F) {
	f.Add(staleJournal)
	f.Add(strings.ReplaceAll(staleJournal, `"type":"read"`, `"type":"poll"`))
	f.Add(strings.ReplaceAll(staleJournal, "seq-kv", "n1"))
	zero, offset := 0, int64(0)
	workloads := map[string][2]history.Operation{
		"g-counter": {&counter.Add{Delta: 5}, &counter.Read{Value: &zero}},
		"broadcast": {&broadcast.Broadcast{Message: 1}, &broadcast.Read{}},
		"kafka": {
			&kafka.Send{Key: "1", Message: json.RawMessage("2"), Offset: &offset},
			&kafka.Poll{},
		},
	}
	names := slices.Concat(divergence, lostUpdates, wrongReads, []string{
		checker.Flood, checker.SilentNode, sets.Phantom, sets.Duplicate, logs.Phantom,
	})
	f.Fuzz(func(_ *testing.T, journal string) {
		for workload, operations := range workloads {
			for _, code := range []history.Code{0, history.Timeout, history.NotFound} {
				h := &history.History{Header: twoNodes, Ops: []*history.Op{
					{Operation: operations[0], Node: "n1", Outcome: history.OK},
					{
						Operation: operations[1],
						Node:      "n0",
						Outcome:   history.OK,
						Phase:     history.Final,
					},
				}}
				read := h.Ops[1]
				h.Workload, read.Client, read.MsgID, read.Returned.Time = workload, "c1", 1, 10
				if read.Code = code; code != 0 {
					read.Outcome = history.Fail
				}
				messages := readTraffic(strings.NewReader(journal), h)
				r := &run{
					History: h,
					result:  &result.Result{},
					traffic: func() *traffic { return messages },
				}
				for _, name := range names {
					if name != "duplicate-id" { // only unique-ids has it
						a := checker.Anomaly{Name: name, Ops: h.Ops, Story: evidence.Remarks("key 1 offset 0")}
						finding := result.Finding{Anomaly: &a, Wrong: h.Ops[1:]}
						found, _ := r.apply(finding)
						r.amend(&finding, found)
					}
				}
			}
		}
	})
}
