package node

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/service"
	"maelraft/raft"
)

type limitedCounter struct{ sizedCounter }

func (*limitedCounter) Limit() int64 { return 100 }

func TestStatusShowsWritesRefusedForTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := NewService(service.Service[addition, addition]{
			Name: "counter", New: func() service.Machine[addition, addition] { return &limitedCounter{} },
			Ops: map[string]service.Kind{"add": service.Write},
			Reply: func(a, _ addition) (any, error) {
				if a.N > 1 {
					return nil, service.LimitError("no room")
				}
				return nil, service.NewError(service.MalformedRequest, "no room")
			},
		})
		log := slog.New(slog.DiscardHandler)
		n, err := New(Config{
			Cluster:  backend.Cluster{ID: "n1", Nodes: []string{"n1"}},
			Settings: raft.Settings{ID: "n1", Members: []raft.NodeID{"n1"}},
			Service:  s, Storage: &memory{}, Drops: drops.New(log), Log: log,
		})
		if err != nil {
			t.Fatal(err)
		}
		defer n.Close()
		n.Start()
		for id, body := range []string{`{"type":"add","N":1}`, `{"type":"add","N":2}`} {
			r := submit(n, "c1", int64(id), body)
			if atLimit := n.describe(n.Status()).AtLimit; r.Code != 12 || r.Text != "no room" ||
				atLimit != (id == 1) {
				t.Errorf("%s: got %+v, and at_limit is %v", body, r, atLimit)
			}
		}
		if submit(n, "c1", 2, `{"type":"add","N":-1}`); n.describe(n.Status()).AtLimit {
			t.Error("the refusal is reported although the state has shrunk")
		}
		submit(n, "c1", 3, `{"type":"add","N":2}`)
		if time.Sleep(refusalLasts); n.describe(n.Status()).AtLimit {
			t.Error("the refusal is still reported")
		}
	})
}
