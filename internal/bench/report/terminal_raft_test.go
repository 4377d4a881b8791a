package report

import (
	"strings"
	"testing"
)

func TestRaftSummaryInTheSingular(t *testing.T) {
	var b strings.Builder
	if WriteRaft(&b, &Raft{Messages: 1}); !strings.Contains(b.String(), "in 1 message;") {
		t.Error(b.String())
	}
}
