package health

import (
	"fmt"
	"net"
	"net/url"
	"os"
	"strings"
	"syscall"
	"testing"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/transport"
)

// A node's status is turned into readable problems.
func TestProblems(t *testing.T) {
	refused := &net.OpError{
		Op: "dial", Net: "tcp", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED),
	}
	get := &url.Error{Op: "Get", URL: "http://n1:80/status", Err: fmt.Errorf("%w", refused)}
	reporting := func(s transport.Status) *transport.Remote { return &transport.Remote{Status: s} }
	withOwn := func(own string) *transport.Remote {
		return reporting(transport.Status{Up: true, Own: []byte(own)})
	}
	for _, test := range []struct {
		remote *transport.Remote
		want   string
	}{
		{&transport.Remote{Err: get}, "connection refused"},
		{reporting(transport.Status{}), "is not running yet"},
		{reporting(transport.Status{Waiting: "for n2"}), "waits to start (for n2)"},
		{reporting(transport.Status{Up: true}), "does not answer"},
		{reporting(transport.Status{Up: true, Program: "toy"}), ""},
		{
			withOwn(`{"failed":true,"failure":"a panic"}`),
			"the node has failed: a panic",
		},
		{withOwn(`{"full":true}`), "its disk is full"},
		{
			reporting(transport.Status{
				Up: true, Own: []byte(`{"has_leader":false}`),
				Links: map[string]backend.LinkStatus{"n3": {}, "n2": {}},
			}),
			"no leader; receives nothing from n2; receives nothing from n3",
		},
		{
			reporting(transport.Status{
				Up: true, Program: "toy", Links: map[string]backend.LinkStatus{
					"n2": {Error: "n2 knows another n1"},
				},
			}),
			"receives nothing from n2: n2 knows another n1",
		},
	} {
		o := Observe(test.remote)
		if o.Refused != (test.want == "connection refused") {
			t.Errorf("%q: refused: %t", test.want, o.Refused)
		}
		report := Survey([]*Observation{o}, nil)
		if got := strings.Join(report.Nodes[0].Problems, "; "); got != test.want {
			t.Errorf("%q, not %q", got, test.want)
		}
	}
}
