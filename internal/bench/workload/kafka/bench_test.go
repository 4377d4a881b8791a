package kafka_test

import (
	"encoding/json"
	"maps"
	"sync"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/bench/workload/kafka"
)

// request has the fields of all types of request.
type request struct {
	Key     string
	Msg     json.RawMessage
	Offsets map[string]int64
	Keys    []string
}

// memory is a fast and correct single node. With forgets, every second message overwrites the
// previous one.
type memory struct {
	forgets bool
	mu      sync.Mutex
	logs    map[string][]json.RawMessage
	commits map[string]int64 // nil if the node discards them
}

func (m *memory) serve(kind string, body []byte) (workload.Fields, error) {
	var r request
	if err := json.Unmarshal(body, &r); err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	switch kind {
	case "send":
		if n := len(m.logs[r.Key]); m.forgets && n%2 == 1 {
			m.logs[r.Key][n-1] = r.Msg
			r.Msg = json.RawMessage("0")
		}
		m.logs[r.Key] = append(m.logs[r.Key], r.Msg)
		return workload.Fields{"offset": len(m.logs[r.Key]) - 1}, nil
	case "poll":
		msgs := map[string][][2]any{}
		for key, from := range r.Offsets {
			for offset := from; offset < int64(len(m.logs[key])); offset++ {
				msgs[key] = append(msgs[key], [2]any{offset, m.logs[key][offset]})
			}
		}
		return workload.Fields{"msgs": msgs}, nil
	case "list_committed_offsets":
		offsets := map[string]int64{}
		for _, key := range r.Keys {
			if offset, ok := m.commits[key]; ok {
				offsets[key] = offset
			}
		}
		return workload.Fields{"offsets": offsets}, nil
	}
	if m.commits != nil {
		maps.Copy(m.commits, r.Offsets)
	}
	return nil, nil
}

// The target is to check a minute at 1,000 operations per second in 5 s, whether valid or not.
func BenchmarkCheck(b *testing.B) {
	for name, verdict := range map[string]checker.Verdict{
		"right": checker.Valid, "forgets": checker.Invalid,
	} {
		b.Run(name, func(b *testing.B) {
			w := kafka.New(workload.ActiveKeys, workload.WritesPerKey)
			h := minute(b, w, name == "forgets")
			for b.Loop() {
				if r := w.Check(h); r.Strict.Verdict != verdict {
					b.Fatalf("%+v", r)
				}
			}
		})
	}
}

// minute returns a history of 60,000 operations by ten clients at five nodes.
func minute(b *testing.B, w workload.Workload, forgets bool) *history.History {
	m := &memory{
		forgets: forgets, logs: map[string][]json.RawMessage{}, commits: map[string]int64{},
	}
	cluster := &benchtest.Cluster{Members: map[string]benchtest.Node{}}
	for _, name := range []string{"n0", "n1", "n2", "n3", "n4"} {
		cluster.Members[name] = m.serve
	}
	o := load.Options{Operations: 60_000, Threads: 10, Gap: time.Nanosecond, Patience: time.Minute}
	h, err := load.New(cluster, w, o, history.NewRecorder()).Drive(b.Context())
	if err != nil || len(h.Ops) < o.Operations {
		b.Fatalf("%d operations, %v", len(h.Ops), err)
	}
	return h
}
