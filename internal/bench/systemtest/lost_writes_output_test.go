package systemtest

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/check"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/summary"
	"maelraft/internal/testkit/short"
)

// killedOnce returns a test of five nodes, of which the plan kills only the one with the disk.
func killedOnce(t *testing.T, workload string, forgets amnesia) mistake {
	return mistake{
		name: workload, node: (&lossyDisk{forgets: forgets}).serving(workload),
		options: Flags{
			NodeCount: 5, Concurrency: "30", Rate: 30, DataFlag: "--data-dir",
			NemesisPlan: writePlan(t, "1s 1.1s kill n0\n"),
		},
	}
}

func TestKillOfOneNodeIsNamedInEveryOutput(t *testing.T) {
	short.Skip(t, "each workload writes a page, and is checked twice more")
	t.Parallel()
	const want = "the bench killed n0 at 1.00"
	for _, workload := range durableWorkloads {
		t.Run(workload, func(t *testing.T) {
			m := killedOnce(t, workload, forgetsLastWrite)
			m.page = true
			r, text := m.run(t, workload)
			_, answer, _ := strings.Cut(text, "Result: INVALID")
			outputs := map[string]string{"the summary": answer}
			for _, name := range []string{result.PageFile, resultfile.Name} {
				content, _ := os.ReadFile(filepath.Join(r.Store, name)) // empty on error
				outputs[name] = string(content)
			}
			outputs["the check of the run"] = checkedText(t, r.Store)
			ofHistory := checkedText(t, r.Store, store.HistoryFile)
			if !strings.Contains(ofHistory, "n0 was killed at 1.00") {
				t.Errorf("the check of its history says %q", ofHistory)
			}
			for name, output := range outputs {
				if !strings.Contains(output, want) {
					t.Errorf("%s lacks %q", name, want)
				}
			}
			advice := summary.FirstFinding(r.Result).Advice
			if strings.Contains(advice, "does not survive") {
				t.Errorf("most of the data has survived, but the advice is %q", advice)
			}
		})
	}
}

// checkedText returns the text of the finding that maelraft check shows for a path.
func checkedText(t *testing.T, path ...string) string {
	source, err := check.Find(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	r, err := source.Check(t.Context(), check.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return r.Explained.Text
}

// frozenAfterRestart keeps its registers on disk. After a restart it acknowledges the updates of
// the old ones without storing them, as if its clock had gone back.
func frozenAfterRestart(workload string) func(*sketch) {
	return func(n *sketch) {
		state := onDisk(n, "state", fields{})
		old := maps.Clone(state)
		for _, kind := range []string{"read", "write", "cas", "txn"} {
			n.on[kind] = func(m letter) {
				reply, _ := execute(workload, state, m)
				maps.Copy(state, old)
				n.okOrFail(m, reply)
			}
		}
	}
}

func TestOldKeysStillGetUpdatesAfterAKill(t *testing.T) {
	t.Parallel()
	for _, workload := range []string{options.LinKV, "txn-rw-register"} {
		fails := func(seed uint64) bool {
			m := killedOnce(t, workload, forgetsNothing)
			m.node = frozenAfterRestart(workload)
			m.options = m.options.With(Flags{NodeCount: 1, Rate: 100, Seed: seed})
			r, _ := m.run(t, workload)
			return r.Verdict == checker.Invalid
		}
		if !slices.ContainsFunc([]uint64{1, 2, 3}, fails) { // a short test may have no idle key
			t.Errorf("the node passes every test of %s", workload)
		}
	}
}
