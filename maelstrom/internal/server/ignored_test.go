package server

import (
	"log/slog"
	"strings"
	"testing"
)

func TestIgnoredPortIsReported(t *testing.T) {
	for port, want := range map[int]bool{0: false, 4000: false, 5000: true} {
		text := &logText{}
		Options{ID: "n1", Port: port}.warnOfIgnoredFlags(slog.New(slog.NewTextHandler(text, nil)))
		if strings.Contains(text.String(), "--port has no effect") != want {
			t.Errorf("--port %d: %q", port, text)
		}
	}
}

func TestIgnoredPeersAreReported(t *testing.T) {
	inRaftCluster(t, "n1", nil, func(c *raftCluster) {
		n1 := c.start(launch{name: "n1", peers: threeNodes, disk: c.end("n1")})
		c.awaitLog(n1, "not_members=n2,n3")
	})
}

// One address of --join belongs to another cluster, and the other is that of a member, or is down.
func TestStaleJoinAddressStopsNoMember(t *testing.T) {
	inRaftCluster(t, "n1 n2", nil, func(c *raftCluster) {
		c.start(launch{name: "n4", peers: []string{"n4"}})
		c.succeed("n4", `{"type":"barrier"}`)
		c.awaitMembers("n2", "n1 n2")
		for _, other := range []string{"n1:4000", "down:4000"} {
			n2 := c.start(launch{name: "n2", join: []string{"n4:4000", other}, disk: c.end("n2")})
			c.awaitLog(n2, "--join names a node of another cluster")
			c.expectValue(n2, "first", `"value":1`)
		}
	})
}
