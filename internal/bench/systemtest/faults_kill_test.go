package systemtest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/judge"
)

// lingering returns nodes that keep running for some time after their kill has begun.
func lingering(nodes process.Launcher, d time.Duration) process.Launcher {
	return func(id string, args []string) (*process.Running, error) {
		node, err := nodes(id, args)
		kill := node.Kill
		node.Kill = func() {
			time.Sleep(d)
			kill()
		}
		return node, err
	}
}

// The kill is recorded on time, and from then on nothing shows that the process still runs.
func TestSlowExitIsInvisible(t *testing.T) {
	t.Parallel()
	nodes := lingering(pingers("", 50*time.Millisecond), 1500*time.Millisecond)
	var e *judge.Evidence
	r, text := mustRun(t, "", planOptions(t, 5, "1 3 kill n0 n1\n1 end loss 1%"), using(nodes),
		keeping(&e))
	if r.Verdict != checker.Valid || r.Faults.Late != "" {
		t.Error(text)
	}
	if at := e.History.Kills("n1")[0].Time; at > 1010*time.Millisecond {
		t.Errorf("the kill is recorded at %v", at)
	}
	for _, m := range pingsOf(t, r) {
		if m.Src <= "n1" && m.in(1.001, 3) {
			t.Fatalf("a killed node sends %+v", m)
		}
	}
}

func TestResultReportsALateFault(t *testing.T) {
	t.Parallel()
	nodes := lingering(pingers("", time.Second), time.Second)
	r, text := mustRun(t, "", planOptions(t, 4, "1 1 kill n0"), using(nodes))
	if r.Verdict != checker.Valid {
		t.Error(text)
	}
	wantInAnswer(t, text, "The end of line 1 of the plan, due at 1 s, came 100")
	r.Verdict = checker.Invalid
	isLate := func(note string) bool { return strings.Contains(note, "ms late") }
	if !slices.ContainsFunc(r.Answer().Notes, isLate) {
		t.Errorf("a failure has only %q", r.Answer().Notes)
	}
}
