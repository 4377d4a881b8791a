package mesh

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"testing"
)

// restartedN2 is n2 in the run after the one that storedNode knows.
var restartedN2 = &hello{name: "n2", id: "n2", identity: "id-of-n2", run: "c"}

// Of two nodes that disown each other, either may be the copy, so neither stops the other.
func TestDisputedRefusalStopsNoNode(t *testing.T) {
	for knownRun, stops := range map[string]bool{"id-of-n1 a": true, "id-of-n1 other": false} {
		var refusal detailedRefusal
		err := storedNode(t).checkRuns(restartedN2, http.Header{knownRunHeader: {knownRun}})
		if !errors.As(err, &refusal) {
			t.Fatalf("got %v", err)
		}
		refused := storedNode(t) // which has not gone through the run "b"
		refused.cfg.Identity.ID = "id-of-n2"
		refused.link("n3").handleRunRefusal(refusal.header)
		if err := refused.Conflict(); (err != nil) != stops {
			t.Errorf("a node that knows %q has the conflict %v", knownRun, err)
		}
	}
}

func TestPeerThatKnowsAnotherCopyIsRefused(t *testing.T) {
	for knownRun, isAccepted := range map[string]bool{"id-of-n1 a": true, "id-of-n1 other": false} {
		h := http.Header{earlierRunHeader: {"b"}, knownRunHeader: {knownRun}}
		if err := storedNode(t).checkRuns(restartedN2, h); (err == nil) != isAccepted {
			t.Errorf("%s: got %v", knownRun, err)
		}
	}
}

// A node that cannot write, as on a full disk, still accepts a peer that has only restarted.
func TestMoveIsAcceptedOnlyIfStored(t *testing.T) {
	m := storedNode(t)
	if err := os.Mkdir(filepath.Join(m.cfg.Lineage.dir, lineageFile+".new"), 0o700); err != nil {
		t.Fatal(err)
	}
	for isMoving, isAccepted := range map[string]bool{"false": true, "true": false} {
		h := http.Header{earlierRunHeader: {"b"}, movingHeader: {isMoving}}
		if err := m.acceptRun(restartedN2, h); (err == nil) != isAccepted {
			t.Errorf("moving: %s; got %v", isMoving, err)
		}
	}
}

func TestNodeWithoutDataRecordsNoMove(t *testing.T) {
	m := storedNode(t)
	for _, isMoving := range []bool{false, true} {
		m.move.isPending.Store(isMoving)
		if err := m.checkFork(&hello{name: "n2", fork: unknownFork}); (err != nil) != isMoving {
			t.Errorf("moving: %t; got %v", isMoving, err)
		}
	}
}

// A peer without a run has no Lineage, and would still accept the node's old directory.
func TestOnlyAPeerWithARunRecordsAMove(t *testing.T) {
	for run, counts := range map[string]bool{"c": true, "": false} {
		m := storedNode(t)
		m.move.isPending.Store(true)
		m.recordAcceptance(&hello{name: "n2", id: "n2", identity: "id-of-n2", run: run})
		if got := m.move.acceptedBy["n2"] != nil; got != counts {
			t.Errorf("a peer with the run %q counts: %v", run, got)
		}
	}
}
