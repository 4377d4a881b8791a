package node

import (
	"bytes"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/internal/node/compare"
	"maelraft/maelstrom/internal/node/proxy"
	"maelraft/raft"
	"maelraft/raft/session"
)

const anonymous = "c1-abcdefghijkl"

// cheapDigest replaces the default one, which would take most of the time of evictFirstWrites.
func cheapDigest(a addition) uint64 { return uint64(a.N) }

// evictFirstWrites has each client write twice, and another one displace the first answers.
func evictFirstWrites(m *machine, clients ...string) {
	var index raft.Index
	write := func(client string, id uint64) {
		index++
		m.Apply(index, command{Client: client, ID: id, Seen: index - 1, Op: addition{}})
	}
	for _, client := range clients {
		write(client, 1)
		write(client, 2)
	}
	for id := range uint64(session.DefaultAnswers) {
		write("c2-abcdefghijkl", id)
	}
}

func TestOnlyNamedClientsHaveLateRetries(t *testing.T) {
	m := wrapMachine(t, &counter{}, cheapDigest)
	evictFirstWrites(m, "alice", anonymous)
	restored := wrapMachine(t, &counter{}, cheapDigest)
	if err := restored.Restore(m.Snapshot()); err != nil {
		t.Fatal(err)
	}
	for client, want := range map[string]bool{"alice": true, anonymous: false} {
		got, known := restored.Known(command{Client: client, ID: 1, Op: addition{}})
		if known != want || got.isLateRetry != want {
			t.Errorf("the retry of %s gets %+v, %v", client, got, known)
		}
	}
}

func TestComparisonOmitsTheHistory(t *testing.T) {
	m := wrapMachine(t, &counter{}, cheapDigest)
	earlier := wrapMachine(t, &counter{}, cheapDigest)
	earlier.TrackClients(func(string) bool { return false })
	evictFirstWrites(m, "alice")
	evictFirstWrites(earlier, "alice")
	for _, r := range []compare.Request{{}, {Thorough: true}} {
		var got, want bytes.Buffer
		_ = m.captureFor(r)(&got)
		_ = earlier.captureFor(r)(&want)
		if got.Len() == 0 || !bytes.Equal(got.Bytes(), want.Bytes()) {
			t.Errorf("%+v: the captures differ", r)
		}
	}
}

// A proxy resends a write that is "forgotten", and hedges after a 13 that is not chosen.
func TestMemberSettlesALateRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		replies := make(chan string, 1)
		s := counterService(&counter{})
		s.Digest = cheapDigest
		n := newTestNode(t, "n1", s, func(c *Config) {
			c.Settings.Members = []raft.NodeID{"n1"}
			c.Send = func(_ string, body []byte) bool {
				if bytes.Contains(body, []byte(proxy.TypeOK)) {
					replies <- string(body)
				}
				return true
			}
		})
		evictFirstWrites(n.replica.(*serviceReplica).Machine.(*machine), "alice")
		n.Start()
		time.Sleep(time.Second)
		receive(n, "n3", `{"type":"proxy","number":1,"life":1,"patience_us":1000,"client":"alice",`+
			`"seen":0,"body":{"msg_id":1,"type":"add"}}`)
		want := `"chosen":true,"final":true,"body":{"type":"error","code":13`
		if got := <-replies; !strings.Contains(got, want) || strings.Contains(got, `"forgotten"`) {
			t.Errorf("got %s", got)
		}
	})
}

// A client that has skipped an ID cannot use it later, and must learn how to go on.
func TestUnusedLowIDIsToldToTakeAHigherOne(t *testing.T) {
	m := wrapMachine(t, &counter{}, cheapDigest)
	for i := range uint64(session.DefaultAnswers + 100) {
		index := raft.Index(i + 1)
		m.Apply(index, command{Client: "alice", ID: 2 * i, Seen: index - 1, Op: addition{}})
	}
	if got, _ := m.Known(command{Client: "alice", ID: 1, Op: addition{}}); !got.isLateRetry {
		t.Fatalf("the unused ID gets %+v", got)
	}
	text := lateRetry().Reply.Text
	if !strings.Contains(text, "never been used") || !strings.Contains(text, "higher msg_id") {
		t.Error(text)
	}
}

func TestSeenIsNotAheadOfTheNode(t *testing.T) {
	n := newCounterNode(t, "n1", lose)
	m := n.replica.(*serviceReplica).Machine.(*machine)
	if got, differs := m.Prepare(command{Client: "alice", Seen: 9}); !differs || got.Seen != 0 {
		t.Errorf("a node without entries proposes %+v", got)
	}
	m.executed = func() raft.Index { return 5 }
	for _, c := range []command{{Client: "alice", Seen: 4}, {Client: anonymous, Seen: 9}} {
		if got, differs := m.Prepare(c); differs || got != c {
			t.Errorf("%+v becomes %+v", c, got)
		}
	}
}
