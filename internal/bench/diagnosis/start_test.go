package diagnosis

import (
	"testing"

	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/result"
)

func TestOnlyALogLineIsSentToStderr(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]bool{
		"became the leader of term 3": true,
		`{'src': 'n0', 'dest': 'c1'}`: false,
		`  "src": "n0",`:              false,
		"null":                        false,
		"":                            false,
	} {
		v := &protocol.Violation{Asks: protocol.AskLine, Line: line}
		if got := rejectedLine(nil, result.Finding{Violation: v}); (got.advice != "") != want {
			t.Errorf("%q: got %q", line, got.advice)
		}
	}
}
