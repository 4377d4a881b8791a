package mesh

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"maelraft/internal/base/naming"
	"maelraft/maelstrom/internal/backend"
)

// ids are the IDs of nodes, by name.
type ids = map[string]string

var three = []string{"n1", "n2", "n3"}

// nodeOfFive returns a Raft node that knows some others. Without initial voters it has no data.
func nodeOfFive(name string, initialVoters []string, known ids) *Mesh {
	return New(Config{
		Name: name, Nodes: []string{"n1", "n2", "n3", "n4", "n5"}, Log: slog.New(slog.DiscardHandler),
		Bootstrap: true, InitialVoters: initialVoters,
		Identity: &Identity{ID: "id-of-" + name, Peers: known},
	})
}

// plain returns the hello of a node without an incarnation.
func plain(name string) *hello { return &hello{name: name, id: name} }

// greet delivers the current greeting of a node to a new one.
func (m *Mesh) greet(peer *Mesh, hasLeader bool) {
	m.cfg.HasLeader = func() bool { return hasLeader }
	out, in := m.link(peer.cfg.Name), peer.link(m.cfg.Name)
	for _, l := range []*link{out, in} {
		if l.receiver == nil {
			l.receiver = &receiver{
				from: plain(l.peer), close: func() { l.receiver = nil }, greeting: &greeting{},
			}
		}
	}
	in.handleGreeting(in.receiver, out.greeting()[len(greetingPrefix):])
}

// A new node joins an existing cluster, unless that knows another node of its name: then it has
// lost its data, including its votes. An initial voter that starts late is known by its ID.
func TestLostData(t *testing.T) {
	t.Parallel()
	for known, joins := range map[string]bool{"": true, "id-of-n3": true, "old-n3": false} {
		n1, n2 := nodeOfFive("n1", three, ids{"n3": known}), nodeOfFive("n2", three, ids{})
		n3 := nodeOfFive("n3", nil, ids{})
		n1.greet(n3, true)
		n2.greet(n3, true)
		if waiting, err := n3.tryToJoin(); waiting != "" || joins != (err == nil) {
			t.Errorf("n1 knows %q: %s, %v", known, waiting, err)
		}
	}
}

// A node that has never met the one that lost its data still refuses it, because others have.
func TestLostDataAmongNewNodes(t *testing.T) {
	t.Parallel()
	n1, n4 := nodeOfFive("n1", nil, ids{}), nodeOfFive("n4", nil, ids{})
	n2, n3 := nodeOfFive("n2", three, ids{"n1": "old-n1"}), nodeOfFive("n3", three, ids{})
	n1.greet(n4, true)
	n2.greet(n4, true)
	n3.greet(n4, true)
	if waiting, err := n4.tryToJoin(); waiting != "" || err != nil {
		t.Fatal(waiting, err)
	}
	n3.greet(n1, true)
	n4.greet(n1, true)
	if waiting, err := n1.tryToJoin(); err == nil {
		t.Errorf("n1 may come back: %q", waiting)
	}
	if n4.checkIdentity(plain("n1"), "id-of-n1", "") == nil {
		t.Error("n4 takes its links")
	}
}

// A node that has lost its data first finds peers that were away while it was a member. They hear
// no leader, so it waits for one that does, and that one knows its old ID.
func TestLostDataAmongOldNodes(t *testing.T) {
	t.Parallel()
	n3, n4 := nodeOfFive("n3", three, ids{}), nodeOfFive("n4", three, ids{"n5": "old-n5"})
	n1, n5 := nodeOfFive("n1", three, ids{}), nodeOfFive("n5", nil, ids{})
	n1.greet(n5, false)
	n3.greet(n5, false)
	if waiting, err := n5.tryToJoin(); waiting == "" || err != nil {
		t.Errorf("n5 joins nodes that may not know it: %v", err)
	}
	n4.greet(n5, true)
	if waiting, err := n5.tryToJoin(); err == nil {
		t.Errorf("n5 may come back: %q", waiting)
	}
}

// A node that was present when the cluster started joins without a leader: there may be none
// without it.
func TestLateInitialVoter(t *testing.T) {
	t.Parallel()
	n1, n3 := nodeOfFive("n1", three, ids{"n3": "id-of-n3"}), nodeOfFive("n3", nil, ids{})
	n1.greet(n3, false)
	if waiting, err := n3.tryToJoin(); waiting != "" || err != nil {
		t.Errorf("%q, %v", waiting, err)
	}
}

// Greetings are bounded, and so is what is stored of them.
func TestLongGreetings(t *testing.T) {
	t.Parallel()
	n1 := nodeOfFive("n1", three, ids{})
	l, r := n1.link("n2"), &receiver{from: plain("n2"), close: func() {}}
	l.receiver = r
	nodes := strings.Repeat("x", maxGreeting)
	l.handleGreeting(r, fmt.Appendf(nil, `{"founders":["n1"],"nodes":[%q]}`, nodes))
	if l.peerGreeting() != nil {
		t.Error("any length will do")
	}
	const greeting = `{"founders":["n1"],"ids":{"n2":"a","n3":%q,"n9":"b"}}`
	l.handleGreeting(r, fmt.Appendf(nil, greeting, strings.Repeat("x", naming.MaxLength+1)))
	if known := n1.cfg.Identity.Peers; len(known) != 1 || known["n2"] != "a" {
		t.Errorf("it has noted %d bytes", len(fmt.Sprint(known)))
	}
}

// A peer does not repeat its greeting, so a joiner must use one that has arrived before it needed
// the IDs: before it was admitted, or before it knew a member.
func TestJoinerLearnsFromEarlyGreeting(t *testing.T) {
	t.Parallel()
	n1 := nodeOfFive("n1", three, ids{"n2": "old-n2", "n6": "old-n6"})
	n4 := nodeOfFive("n4", nil, ids{})
	n1.greet(n4, true)
	if _, err := n4.Adopt(three, ""); err != nil {
		t.Fatal(err)
	}
	if n4.checkIdentity(plain("n2"), "id-of-n2", "") == nil {
		t.Error("n4 accepts an initial voter that has lost its data")
	}
	n4.SetMembers(backend.Position{}, []backend.Member{{Name: "n6", ID: "n6"}})
	n4.learnNewPeers()
	if n4.checkIdentity(plain("n6"), "id-of-n6", "") == nil {
		t.Error("n4 accepts a member that has lost its data")
	}
}
