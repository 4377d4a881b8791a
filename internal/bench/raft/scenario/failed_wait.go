package scenario

import (
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/result"
)

// failedWait is a wait that has exceeded its limit. Package diagnosis looks at the messages of its
// period. The zero value stands for none.
type failedWait struct {
	nodes    []string
	from, to time.Duration
}

// recordFailedWait records a wait that ends now. It was for the nodes that its name mentions.
func (s *Script) recordFailedWait(name string, length time.Duration) {
	isOther := func(word string) bool { return !slices.Contains(s.cfg.Nodes, word) }
	now := s.cfg.Now()
	s.failed = failedWait{slices.DeleteFunc(strings.Fields(name), isOther), now - length, now}
}

func (w failedWait) describe(r *result.Scenario) {
	r.Awaited, r.WaitFrom, r.WaitTo = w.nodes, w.from, w.to
}
