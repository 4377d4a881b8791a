package server

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"maelraft/internal/base/sockets"
)

// otherMachine is reserved for documentation, so no machine has it.
const otherMachine = "192.0.2.1:50000"

// seenAt is a connection with the remote address of a real network.
type seenAt struct {
	net.Conn
	remote string
}

func (c seenAt) RemoteAddr() net.Addr { return &net.UnixAddr{Name: c.remote} }

// n1OnLoopback gives n1 no other address. A host name that fails would be looked up in the real DNS.
func n1OnLoopback(cfg *config) {
	cfg.addresses["n1"], cfg.peers["n1"] = "127.0.0.1:4000", "127.0.0.1:4000"
}

// joinFromAfar starts n3, which joins through n2. To n3, that is at a remote address, and the
// loopback address of n1 leads to a given one, if any.
func joinFromAfar(c *raftCluster, remote, loopbackLeadsTo string) *raftProcess {
	c.eventually("the addresses", func() bool {
		return c.processes["n2"].mesh.Members()[0].Address == "127.0.0.1:4000"
	})
	return c.start(launch{name: "n3", join: []string{"n2:4000"}, change: func(cfg *config) {
		dial := cfg.dial
		cfg.dial = func(ctx context.Context, address string) (net.Conn, error) {
			if address == "127.0.0.1:4000" {
				return dial(ctx, loopbackLeadsTo)
			}
			conn, err := dial(ctx, address)
			if err != nil {
				return nil, err
			}
			return seenAt{conn, remote}, nil
		}
	}})
}

// The only member advertises loopback, and connects to the new node from another machine.
func TestLoopbackRemedyNamesTheMembersAddress(t *testing.T) {
	if !sockets.IsOtherMachine(otherMachine) {
		t.Skip("this machine can bind any address")
	}
	inRaftCluster(t, "n1", n1OnLoopback, func(c *raftCluster) {
		const advertised = "192.0.2.1:4000"
		c.network.sources.Store("n1", otherMachine)
		n2 := c.start(launch{name: "n2", join: []string{"public:4000"}, change: func(cfg *config) {
			dial := cfg.dial
			cfg.dial = func(ctx context.Context, address string) (net.Conn, error) {
				routes := map[string]string{"public:4000": "127.0.0.1:4000", advertised: advertised}
				return dial(ctx, routes[address])
			}
		}})
		c.awaitLog(n2, "restart n1 with --advertise "+advertised)
		c.start(launch{name: "n1", address: advertised, disk: c.end("n1")})
		c.awaitLog(n2, "joined as a voter")
	})
}

func TestJoinNamesMemberThatAdvertisesLoopback(t *testing.T) {
	t.Parallel()
	if !sockets.IsOtherMachine(otherMachine) {
		t.Skip("this machine can bind any address")
	}
	const remedy = "restart n1 with --listen 0.0.0.0:4000 --advertise HOST:4000"
	for name, test := range map[string]struct {
		remote, loopbackLeadsTo string
		wantsRemedy             bool
	}{
		"nothing listens":     {otherMachine, "nothing:4000", true},
		"it dials itself":     {otherMachine, "n3:4000", true},
		"a tunnel":            {otherMachine, "127.0.0.1:4000", false},
		"all are on one host": {"127.0.0.1:4001", "nothing:4000", false},
	} {
		t.Run(name, func(t *testing.T) {
			inRaftCluster(t, "n1 n2", n1OnLoopback, func(c *raftCluster) {
				n3 := joinFromAfar(c, test.remote, test.loopbackLeadsTo)
				c.awaitLog(n3, "joined as a learner")
				time.Sleep(2 * time.Second)
				c.end("n1") // which must not be blamed on an address that has worked
				time.Sleep(time.Second)
				inLog := strings.Contains(n3.logs.String(), remedy)
				inStatus := strings.Contains(n3.mesh.Status()["n1"].Error, remedy)
				if inLog != test.wantsRemedy || inStatus != test.wantsRemedy {
					c.Errorf("the remedy is in the log: %v, in the status: %v", inLog, inStatus)
				}
			})
		})
	}
}
