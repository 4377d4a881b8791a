package transport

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
