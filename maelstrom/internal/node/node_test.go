package node

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/internal/node/proxy"
	"maelraft/maelstrom/service"
	"maelraft/raft"
	"maelraft/raft/driver"
)

// counter is a service's state machine that adds numbers.
type counter struct{ sum int }

type addition struct{ N int }

func (c *counter) Apply(a addition) addition { c.sum += a.N; return addition{c.sum} }
func (c *counter) Query(addition) addition   { return addition{c.sum} }
func (c *counter) Snapshot() []byte          { return strconv.AppendInt(nil, int64(c.sum), 10) }
func (c *counter) Restore(b []byte) error    { return json.Unmarshal(b, &c.sum) }

type memory struct{ driver.MemoryStorage }

func (*memory) Close() error     { return nil }
func (*memory) DataBytes() int64 { return 0 }

var three = []string{"n1", "n2", "n3"}

// counterService replicates a machine.
func counterService(m service.Machine[addition, addition]) service.Service[addition, addition] {
	return service.Service[addition, addition]{
		Name: "counter", New: func() service.Machine[addition, addition] { return m },
		Ops: map[string]service.Kind{"add": service.Write, "get": service.Read},
	}
}

// newTestNode returns one of three nodes, of which n1 and n2 are members. Its messages are lost.
// The function change edits that configuration.
func newTestNode[C any](
	t *testing.T, id string, of service.Service[C, C], change func(*Config),
) *Node {
	s, err := NewService(of)
	if err != nil {
		t.Fatal(err)
	}
	log := slog.New(slog.DiscardHandler)
	cfg := Config{
		ID: id, Nodes: three, Send: lose,
		Settings: raft.Settings{
			Start: raft.FirstStart,
			ID:    raft.NodeID(id), Members: []raft.NodeID{"n1", "n2"}, Seed: uint64(id[1]),
		},
		Service: s, Storage: &memory{}, Drops: drops.New(log), Log: log,
	}
	change(&cfg)
	n, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })
	return n
}

func lose(string, []byte) bool { return true }

func newCounterNode(t *testing.T, id string, send func(to string, body []byte) bool) *Node {
	return newTestNode(t, id, counterService(&counter{}), func(c *Config) { c.Send = send })
}

// newSoleMember returns n1 as the only member of its cluster.
func newSoleMember[C any](t *testing.T, of service.Service[C, C], storage Storage) *Node {
	return newTestNode(t, "n1", of, func(c *Config) {
		c.Storage, c.Settings.Members = storage, []raft.NodeID{"n1"}
	})
}

// statusOf returns the reply to a status request.
func statusOf(n *Node) (s backend.Status) {
	_ = json.Unmarshal(n.statusReply().Append(nil, nil), &s)
	return s
}

func submit(n *Node, client string, id int64, body string) backend.Reply {
	replies := make(chan backend.Reply, 1)
	object, _ := jsonl.ParseObject([]byte(body))
	n.Submit(backend.Request{Client: client, ID: id, Body: object}, func(r backend.Reply) {
		replies <- r
	})
	return <-replies
}

// Nodes that are connected by Cluster.Send alone elect a leader, replicate and forward requests.
func TestClusterWorksWithoutOverlay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := map[string]*Node{}
		for _, id := range three {
			nodes[id] = newCounterNode(t, id, func(to string, body []byte) bool {
				message, err := jsonl.ParseObject(bytes.Clone(body))
				if err != nil {
					t.Errorf("%s sent %s: %v", id, body, err)
				}
				time.AfterFunc(time.Millisecond, func() { nodes[to].Receive(id, message) })
				return true
			})
		}
		for _, n := range nodes {
			n.Start()
		}
		time.Sleep(2 * time.Second)
		want := func(id string, msgID int, body, want string) {
			t.Helper()
			got := submit(nodes[id], "c1", int64(msgID), body).Append(nil, nil)
			if string(got) != want {
				t.Errorf("%s at %s: got %s, want %s", body, id, got, want)
			}
		}
		for i := range three {
			for _, id := range three { // a request and two retries
				want(id, i, `{"type":"add","N":1}`, fmt.Sprintf(`{"type":"add_ok","N":%d}`, i+1))
				want(id, 9, `{"type":"get"}`, fmt.Sprintf(`{"type":"get_ok","N":%d}`, i+1))
				want(id, 9, `{"type":"barrier"}`, `{"type":"barrier_ok"}`)
			}
		}
	})
}

func TestRejectedRequestsAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newCounterNode(t, "n3", lose)
		n.Start()
		const depth = proxy.MaxForwardedDepth // and one more for the body
		tooDeep := strings.Repeat("[", depth) + strings.Repeat("]", depth)
		want := map[int]uint64{11: 0, 12: 0}
		for _, c := range []struct {
			client, body string
			code         int
		}{
			{"c1", `{"type":"other"}`, 10},
			{"c1", `{}`, 12},
			{"c1", `{"type":"add","N":"one"}`, 12},
			{"", `{"type":"add","N":1}`, 12},
			{"c1", `{"type":"add","unused":` + tooDeep + `}`, 12}, // no member could read it
			{"c1", `{"type":"status","x":"` + strings.Repeat("x", maxAdminRequest) + `"}`, 12},
		} {
			want[c.code]++
			if got := submit(n, c.client, 1, c.body); got.Code != c.code {
				t.Errorf("%.40s: got %+v, want code %d", c.body, got, c.code)
			}
		}
		if got := n.cfg.Drops.Rejected(); !maps.Equal(got, want) {
			t.Errorf("counted %v, want %v", got, want)
		}
	})
}

// The pre-vote for a non-member has no echo, which is a reading of another node's clock: the
// receiver would take the difference of two clocks for a round trip.
func TestPreVoteGoesToNonMembers(t *testing.T) {
	n := newCounterNode(t, "n1", lose)
	preVote := raft.Message{Stamp: raft.Stamp{SentAt: 7, Echo: 5}}
	preVote.To, preVote.Body = "n2", raft.PreVoteRequest{}
	extra := preVote
	extra.To, extra.Stamp.Echo = "n3", 0
	got := n.withPreVotesForNonMembers([]raft.Message{preVote})
	if !slices.Equal(got, []raft.Message{preVote, extra}) {
		t.Errorf("got %+v", got)
	}
}
