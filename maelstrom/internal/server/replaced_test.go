package server

import (
	"log/slog"
	"strings"
	"testing"
)

func loggingTo(text *logText) func(*config) {
	return func(c *config) { c.log = slog.New(slog.NewTextHandler(text, nil)) }
}

// The old disk of a replaced node logs one error. A node that joins logs none, even if a peer still
// knows its predecessor, and does not ask for --peers.
func TestReplacedNodeSaysSo(t *testing.T) {
	inNetwork(t, func(c *testCluster) {
		n1 := c.startAt("n1", "a")
		n1.report(5, "n1=a", "n3@x=c")
		for id, errors := range map[string]int{"n3": 1, "n3@y": 0} {
			log := &logText{}
			n3 := c.startAt(id, "d", loggingTo(log), withPeers(map[string]string{"n1": "a"}))
			n3.report(1, "n1=a", "n2")
			n3.stop()
			text := log.String()
			if strings.Count(text, `ERROR msg="this n3 has been replaced`) != errors ||
				errors == 0 && strings.Contains(text, "--peers") {
				c.Errorf("%s has logged:\n%s", id, text)
			}
		}
	})
}
