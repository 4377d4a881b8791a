package systemtest

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
	"maelraft/internal/bench/terminal"
	"maelraft/internal/bench/workload/txn"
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
		options.LinKV: {leaders: true, codes: true, waits: false},
		"g-counter":   {leaders: false, codes: false, waits: true},
	} {
		o := toyOptions(t, 1)
		o.Workload, o.Nemesis, o.NemesisInterval = workload, faults.Partition, 0.2
		r, text, err := run(t, "none", o)
		if err != nil || workload == options.LinKV && r.Strict != checker.Valid {
			t.Fatalf("%v %v", r.Strict, err)
		}
		for words, wanted := range words {
			if strings.Contains(text, words) != wanted {
				t.Errorf("%s: %q is there: %v, want %v", workload, words, !wanted, wanted)
			}
		}
	}
}

// This test has the checkers' own lines. The node forgets everything, and so the later operation is the wrong one.
func TestShortScreenKeepsTheWrongOperation(t *testing.T) {
	t.Parallel()
	forgetful := func(n *sketch) {
		n.on["write"] = func(m letter) { n.ok(m, fields{}) }
		n.on["read"] = func(m letter) { n.fail(m, 20) }
		n.on["cas"] = func(m letter) { n.fail(m, 11) }
		statelessTxns(false)(n)
	}
	for workload, operation := range map[string]*regexp.Regexp{
		options.LinKV:     regexp.MustCompile(`\d s to .* process .*`),
		"txn-list-append": regexp.MustCompile(`T\d is \[`),
	} {
		r, _ := mistake{node: forgetful, options: Flags{NodeCount: 1}}.run(t, workload)
		isAnomaly := func(f result.Finding) bool { return f.Anomaly != nil && f.Name != txn.LostWrite }
		r.Findings = r.Findings[max(slices.IndexFunc(r.Findings, isAnomaly), 0):]
		f := summary.FirstFinding(r.Result)
		listed := operation.FindAllString(strings.Join(f.Evidence.Strings(), "\n"), -1)
		if len(listed) != 2 || len(f.Wrong) != 2 {
			t.Fatalf("%s has the evidence %q", workload, f.Evidence)
		}
		wrong := listed[1]
		if f.Wrong[0].Invoked.Time > f.Wrong[1].Invoked.Time {
			wrong = listed[0]
		}
		for rows := range 24 {
			out := &screen{Columns: 80, Rows: rows + 1}
			terminal.NewPrinter(out, false).Answer(r.Answer())
			if text := out.String(); operation.MatchString(text) && !strings.Contains(text, wrong) {
				t.Errorf("%d rows lack %q:\n%s", rows+1, wrong, text)
			}
		}
	}
}

func TestWarnsAboutARelativePathThatTheTestCreates(t *testing.T) {
	t.Chdir(t.TempDir())
	o := toyOptions(t, 0.1).With(Flags{Store: "store", NodeArgs: []string{"store"}})
	if _, text, _ := run(t, "none", o); !strings.Contains(text, "will not find store there") {
		t.Error(text)
	}
}
