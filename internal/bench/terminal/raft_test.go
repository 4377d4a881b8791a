package terminal

import (
	"strings"
	"testing"

	"maelraft/internal/bench/result"
)

func TestRaftSummaryInTheSingular(t *testing.T) {
	var b strings.Builder
	if WriteRaft(&b, &result.Raft{Messages: 1}); !strings.Contains(b.String(), "in 1 message;") {
		t.Error(b.String())
	}
}
