package workbench

import (
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/load"
	"maelraft/maelstrom/workbench/report"
	"maelraft/maelstrom/workbench/workload"
)

func TestIsMaelstrom(t *testing.T) {
	for path, want := range map[string]bool{
		"maelstrom": true, "../tools/maelstrom": true, "Maelstrom.EXE": true,
		"maelraft": false, "maelstrom/maelraft": false, "maelstrom-echo": false,
	} {
		if IsMaelstrom(path) != want {
			t.Errorf("IsMaelstrom(%q) = %v", path, !want)
		}
	}
}

// The verdict is Maelstrom's, strict findings are warnings, and the output ends as Maelstrom's.
func TestMaelstromVerdict(t *testing.T) {
	t.Parallel()
	const (
		valid   = "\n :valid? true}\n\n\n" + report.LineValid + "\n"
		invalid = "\n :valid? false}\n\n\n" + report.LineInvalid + "\n"
		warning = "\nWARN by maelraft's strict rules: "
	)
	for _, c := range []struct{ defect, flags, says, never, end string }{
		{"none", "", "\n{:perf {", "WARN", valid},
		{"spoof", "", warning + "node", "Not valid", valid},
		{"null-read", "", warning, "Anomaly", valid},
		{"lost-write", "", "\nAnomaly: ", "Not valid", invalid},
		{"mute", "", "\nNot valid: no ", warning + "no ", invalid},
		{"none", "--availability total", "\nNot valid: 0.", "WARN", invalid},
	} {
		o := maelstromOptions(t, "-n n0 -n n1 --concurrency 2n --rate 100 --time-limit 1 --seed 7 "+c.flags)
		_, text, err := run(t, c.defect, o)
		if err != nil || !strings.HasSuffix(text, c.end) {
			t.Errorf("%s: the output does not end with %q: %v", c.defect, c.end, err)
		}
		if !strings.Contains(text, c.says) || strings.Contains(text, c.never) {
			t.Errorf("%s: the output must have %q and not %q", c.defect, c.says, c.never)
		}
	}
}

// Maelstrom's Raft tutorial watches elections without clients, with any number of threads.
func TestMaelstromRateZero(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]checker.Verdict{
		"lin-kv": checker.Valid, "unique-ids": checker.Valid,
		"txn-list-append": checker.Unknown, "txn-rw-register": checker.Invalid,
	} {
		o := maelstromOptions(t, "--node-count 1 --rate 0 --time-limit 3 -w "+name)
		r, text, err := run(t, "none", o)
		if err != nil || r.Verdict != want || r.Figures.Operations.Total != 0 || r.Figures.Seconds < 3 {
			t.Errorf("%s: %s after %v s, want %s: %v", name, r.Verdict, r.Figures.Seconds, want, err)
		}
		if strings.Contains(text, "no transaction committed") == (want == checker.Valid) {
			t.Errorf("%s: the output does not explain the verdict", name)
		}
	}
}

// Each thread makes one final read, which is not repeated after a timeout.
func TestMaelstromFinalReads(t *testing.T) {
	t.Parallel()
	o := maelstromOptions(t, "-w g-counter --node-count 2 --concurrency 3 --rate 0 --time-limit 1")
	var b *bench
	mustRun(t, "mute", o, func(running *bench) { b = running })
	reads := map[string]int{}
	for _, op := range inPhase(b.load.History().Ops, history.Final) {
		reads[op.Node]++
	}
	if reads["n0"] != 2 || reads["n1"] != 1 {
		t.Errorf("final reads by node: %v", reads)
	}
}

// Transactions end with the load. Kafka and lin-kv are scheduled as in Maelstrom.
func TestMaelstromFinalOperations(t *testing.T) {
	for _, name := range []string{"txn-list-append", "txn-rw-register", "kafka", "lin-kv"} {
		o := maelstromOptions(t, "--node-count 1 --concurrency 2 --time-limit 1 --seed 7 -w "+name)
		var w workload.Workload
		mustRun(t, "mute", o, func(b *bench) { w = b.loadWorkload() })
		_, scripted := w.(load.Scripted)
		_, shared := w.(load.Shared)
		hasFinals := len(w.Final()) > 0
		if hasFinals != (name == "kafka") || scripted != hasFinals || shared != (name == "lin-kv") {
			t.Errorf("%s: finals %v, scripted %v, shared %v", name, hasFinals, scripted, shared)
		}
	}
}
