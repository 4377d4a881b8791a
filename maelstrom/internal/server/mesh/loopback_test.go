package mesh

import (
	"errors"
	"io"
	"strings"
	"testing"

	"maelraft/internal/base/sockets"
)

func TestLoopbackIsBlamedOnlyWithEvidence(t *testing.T) {
	const otherMachine = "192.0.2.1:50000" // reserved for documentation
	if !sockets.IsOtherMachine(otherMachine) {
		t.Skip("this machine can bind any address")
	}
	const remedy = "restart n2 with --advertise 192.0.2.1:4000"
	refused := unreached(errors.New("connection refused"))
	same := func(*link) {}
	for name, test := range map[string]struct {
		change func(*link)
		err    error
		want   bool
	}{
		"the peer connects from another machine": {same, refused, true},
		"the peer has answered":                  {same, errors.New("n2 refuses"), false},
		"a tunnel has accepted the connection":   {same, unreached(io.EOF), false},
		"the peer is down":                       {func(l *link) { l.receiver = nil }, refused, false},
		"the link has worked":                    {func(l *link) { l.lastGood = "[::1]:4000" }, refused, false},
		"the node is a program":                  {func(l *link) { l.mesh.cfg.Dynamic = false }, refused, false},
		"a member is down, and all are on one host": {
			func(l *link) {
				l.receiver, l.mesh.cfg.Incarnation = nil, "00000000000000a7"
				l.mesh.spansMachines.Store(false)
			}, refused, false,
		},
		"the peer connects through a proxy": {
			func(l *link) { l.receiver.address = "127.0.0.1:50000" }, refused, false,
		},
		"another address has not been tried": {
			func(l *link) { l.hello.Store(&hello{address: "127.0.0.1:5000"}) }, refused, false,
		},
	} {
		m := New(Config{
			Name: "n1", Nodes: []string{"n1", "n2"}, Dynamic: true,
			Addresses: map[string]string{"n2": "[::1]:4000"},
		})
		m.RecordContact(otherMachine)
		l := m.link("n2")
		l.receiver = &receiver{address: otherMachine}
		test.change(l)
		err := l.explainLoopback(t.Context(), "[::1]:4000", test.err)
		if test.want && !strings.Contains(err.Error(), remedy) || !test.want && err != test.err {
			t.Errorf("%s: %v", name, err)
		}
	}
}
