package bench

import (
	"strings"
	"testing"
)

func TestHelpSuggestsATestThatNodesOfTheFirstStageCanPass(t *testing.T) {
	for topic, want := range map[string]bool{
		"election": true, "one-vote-per-term": true, "figure-8": false,
	} {
		b := &strings.Builder{}
		if err := WriteHelp(b, topic); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(b.String(), "test --challenge raft-election") != want {
			t.Errorf("help %s:\n%s", topic, b)
		}
	}
}
