package workbench

import (
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/faults"
)

// The bench warns about relative paths in node arguments, because nodes run in another directory.
func TestWarnsAboutRelativePaths(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 0.1)
	o.NodeArgs = []string{"output_test.go", "--flag"}
	_, text, _ := run(t, "none", o)
	if strings.Count(text, "WARN nodes run in") != 1 || !strings.Contains(text, "find output_test.go there: give its full path, /") {
		t.Error(text)
	}
}

// The output mentions leaders and the register error codes only for lin-kv, and explains the wait
// before final operations where there is one.
func TestOutputDependsOnWorkload(t *testing.T) {
	t.Parallel()
	const leaders, codes = "known leader", "20 or 22"
	const waits = "waiting 10s for nodes to converge"
	for workload, words := range map[string]map[string]bool{
		linKV:       {leaders: true, codes: true, waits: false},
		"g-counter": {leaders: false, codes: false, waits: true},
	} {
		o := toyOptions(t, 1)
		o.Workload, o.Nemesis, o.NemesisInterval = workload, faults.Partition, 0.2
		r, text, err := run(t, "none", o)
		if err != nil || workload == linKV && r.Strict != checker.Valid {
			t.Fatalf("%v %v", r.Strict, err)
		}
		for words, wanted := range words {
			if strings.Contains(text, words) != wanted {
				t.Errorf("%s: %q is there: %v, want %v", workload, words, !wanted, wanted)
			}
		}
	}
}

// --quiet omits the settings, so a failure must name its seed.
func TestFailedSeeds(t *testing.T) {
	t.Parallel()
	var results []Result
	for seed, verdict := range []checker.Verdict{checker.Valid, checker.Invalid} {
		r := Result{command: "maelraft test"}
		r.Seed, r.Verdict, r.Store = uint64(40+seed), verdict, "store"
		results = append(results, r)
	}
	var text strings.Builder
	writeFailedSeeds(&text, []stageGrade{plainGrade("echo", results[:1], nil), plainGrade("echo", results, nil)})
	if want := "echo did not pass with seed 41. Repeat: maelraft test\n"; text.String() != want {
		t.Errorf("got %q, want %q", text.String(), want)
	}
}
