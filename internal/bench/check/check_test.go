package check

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
	"maelraft/internal/testkit/short"
)

// checkText checks a history, and counts the bytes that this allocates.
func checkText(t *testing.T, history []byte) (r Result, allocated uint64) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "history")
	if err := os.WriteFile(file, history, 0o644); err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	r, err := Source{file: file}.Check(t.Context(), Options{})
	runtime.ReadMemStats(&after)
	if err != nil {
		t.Fatal(err)
	}
	return r, after.TotalAlloc - before.TotalAlloc
}

// Allocations stand for the CPU time, because they do not depend on the machine. The count is that
// of the process, so no test of this package may be parallel.
func TestWorkGrowsWithTheHistory(t *testing.T) {
	short.Skip(t, "it checks a long history for each workload and bug")
	const operations, faults, mostGrowth = 120, 30, 12
	verdicts := map[bug]checker.Verdict{noBug: checker.Valid, stale: checker.Invalid}
	for i, workload := range options.Workloads {
		for j, b := range bugs {
			s := shape{workload, b, (i+j)%2 == 1, operations, faults, 30}
			_, few := checkText(t, generate(s))
			s.operations, s.faults = 10*operations, 10*faults
			r, many := checkText(t, generate(s))
			if many > mostGrowth*few {
				t.Errorf("%+v takes %d bytes, and a tenth of it %d", s, many, few)
			}
			if want, isKnown := verdicts[b]; isKnown && r.Verdict != want {
				t.Errorf("%+v is %s: %s", s, r.Verdict, r.Reasons)
			}
		}
	}
}

func TestKillInAFileIsNotTheBenchs(t *testing.T) {
	r, _ := checkText(t, generate(shape{"unique-ids", forgets, true, 30, 1, 30}))
	if want := "Between these operations, n1 was killed at 0.060 s."; r.Explained.Faults != want {
		t.Errorf("got %q, want %q", r.Explained.Faults, want)
	}
}

func TestFindingsShowValuesWithoutEscapes(t *testing.T) {
	const value = `"\u003cb\u003e\u0026"`
	for _, c := range []call{
		{"generate", "null", value},
		{"echo", `"a"`, value},
		{"read", "[0,null]", "[0," + value + "]"},
		{"read", "null", "[" + value + "]"},
	} {
		g := generator{edn: true}
		if c.answer == "["+value+"]" {
			g.event(0, "invoke", "broadcast", "1")
			g.event(0, "ok", "broadcast", "1")
		}
		for range 2 {
			g.event(0, "invoke", c.f, c.asked)
			g.event(0, "ok", c.f, c.answer)
		}
		r, _ := checkText(t, g.out.Bytes())
		anomaly := r.Checked.Strict.Anomalies[0]
		story, last := strings.Join(anomaly.Story.Strings(), "\n"), anomaly.Ops[len(anomaly.Ops)-1].String()
		if !strings.Contains(story, "<b>&") || !strings.Contains(last, "<b>&") {
			t.Errorf("%v:\n%s\n%s", c, story, last)
		}
	}
}
