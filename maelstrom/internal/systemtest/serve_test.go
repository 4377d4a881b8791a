package systemtest

import (
	"log/slog"
	"testing"
)

func TestRunServerKeepsDataAcrossRestarts(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1")
	s.run = serverOf(queueService())
	s.node = Options{LogLevel: slog.LevelError, ElectionTimeout: 50} // RunServer needs no defaults
	for _, items := range []string{"[1]", "[1,1]"} {
		s.start("n1")
		s.want("n1", `{"type":"push","item":1}`, `{"type":"push_ok","value":`+items+`}`)
		s.stop("n1")
	}
}

func TestRunServerRefusesPeersOfAnotherService(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1", "n2")
	for id, name := range map[string]string{"n1": "queue", "n2": "raffle"} {
		renamed := queueService()
		renamed.Name = name
		s.run = serverOf(renamed)
		s.start(id)
	}
	s.awaitRefusal("n1", "n2",
		`this is cluster "maelraft of service raffle", not "maelraft of service queue"`)
}

func TestRunServerRejectsInitialVoters(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1", "n2")
	s.node.InitialVoters = 1
	s.mustFail(s.tryStart(s.options("n1")), "--initial-voters")
}

// A user's service can be joined.
func TestRunServerJoins(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1", "n2")
	s.run, s.peers = serverOf(queueService()), s.peers[:1]
	s.start("n1")
	s.join("n2")
	s.want("n1", `{"type":"push","item":1}`, `{"type":"push_ok","value":[1]}`)
}
