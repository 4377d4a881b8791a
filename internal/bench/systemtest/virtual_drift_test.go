package systemtest

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/scripts/mutants/plants"
	"maelraft/scripts/python"
)

// onLeaseRaft returns the arguments for a Raft whose lease is as long as a promise, divided by a
// ratio.
func onLeaseRaft(t *testing.T, ratio string) []string {
	t.Helper()
	plant, err := plants.Find(filepath.Dir(raftFile), "lease")
	if err != nil {
		t.Fatal(err)
	}
	file, err := plant.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	const end = "sent_at + ELECTION_TIMEOUT / "
	file = python.Edit(t, file, end+"2", end+ratio)
	return []string{"--bin", python.Require(t), "--", "-S", file}
}

func TestDriftExposesALeaseWithoutAMargin(t *testing.T) {
	short.SkipLong(t, "a search takes seconds")
	t.Parallel()
	careless, careful := onLeaseRaft(t, "1"), onLeaseRaft(t, "1.5")
	search := []string{"--seed", "1", "--clock-drift", "50%", "--clusters"}
	runVirtual(t, "search", slices.Concat(search, []string{"4"}, careful)...).
		expect(t, 0, "with seed 1 and --clock-drift 50%", "clock drift above 50%")

	found := runVirtual(t, "search", slices.Concat(search, []string{"20"}, careless)...)
	again := runVirtual(t, "replay", append([]string{found.Store}, careless...)...)
	for _, r := range []virtualResult{found, again} {
		r.expect(t, 1, "nodes, where the clock", "50% fast:", "'s clock: ",
			"This run needs: drift (the clock", "1.5 (thesis")
		if !strings.Contains(readFile(t, r.Store, "report.html"), "In this run, the clock") {
			t.Error("the report's story does not name the clocks")
		}
	}
	found.wantRepeatedBy(t, again)
	fixed := runVirtual(t, "replay", append([]string{found.Store}, careful...)...)
	if fixed.ExitCode == 1 || !strings.Contains(fixed.text, "needs --clock-drift 50%") {
		t.Errorf("after the fix:\n%s", fixed.text)
	}
}

func TestReplayDoesNotBlameADriftThatDoesNotMatter(t *testing.T) {
	short.Skip(t, "it starts a cluster of Python nodes twice")
	t.Parallel()
	schedule := strings.Replace(secondVote, `"rule"`, `"drift":{"n1":10,"n2":20},"rule"`, 1)
	file := writeTemp(t, "schedule.json", schedule)
	r := runVirtual(t, "replay", append(onPythonRaft(t, file), "--bug", "vote-not-saved")...)
	r.expect(t, 1, "the clock of n1 runs 10% fast, and the clock of n2 runs 20% fast:",
		"This run needs: a restart of n0 (step 3).")
}

func TestClockDriftMustBeAPercentage(t *testing.T) {
	t.Parallel()
	for _, value := range []string{"30", "-5%", "abc", "%", "0.5%", "1001%"} {
		runVirtual(t, "search", "--bin", "/bin/sh", "--clock-drift="+value).
			expect(t, 254, "--clock-drift "+value, "a whole percentage from 0% to 1000%")
	}
}
