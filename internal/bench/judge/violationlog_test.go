package judge

import (
	"strings"
	"testing"

	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/history"
)

func TestFrequentViolationDoesNotHideARareOne(t *testing.T) {
	t.Parallel()
	var log ViolationLog
	for range 1000 {
		log.Add(&protocol.Violation{Asks: protocol.AskSrc, Mild: true})
	}
	huge := protocol.Fault{Why: strings.Repeat("x", 1<<16), Asks: protocol.AskDest}
	log.Add(huge.By("n0", []byte(huge.Why)))
	kept, count := log.Kept(), log.Total()
	first := log.FirstOfEachRule()
	if count != 1001 || len(kept) != maxViolations+1 || len(first) != 2 {
		t.Fatalf("%d of %d violations kept, of %d rules", len(kept), count, len(first))
	}
	if size := len(first[1].Error()); size > 1000 {
		t.Errorf("a violation has %d bytes", size)
	}
}

func TestRulesOfRepliesAreNotReadFromTheirTexts(t *testing.T) {
	t.Parallel()
	var log ViolationLog
	for _, rule := range []string{"one", "another", "one"} {
		log.AddFor(&history.Op{Code: history.Malformed, Rule: rule}, &protocol.Violation{})
	}
	if first := log.FirstOfEachRule(); len(first) != 2 {
		t.Errorf("got %d rules", len(first))
	}
}
