package judge

import (
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/checker/counters"
	"maelraft/maelstrom/workbench/checker/sets"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/workload/kafka"
)

// The final reads of a starved cluster may come before it has converged.
func TestStarvationDowngradesLateAnomalies(t *testing.T) {
	for names, want := range map[string]checker.Verdict{
		sets.Lost + " " + checker.SilentNode:     checker.Unknown,
		counters.Lost + " " + counters.Disagree:  checker.Unknown,
		sets.Lost + " " + sets.Forgotten:         checker.Invalid,
		counters.Twice + " " + counters.Disagree: checker.Invalid,
	} {
		j := judgment{}
		for _, name := range strings.Fields(names) {
			j.checked.Strict.Add(checker.Anomaly{Name: name})
		}
		j.checked.Official.Verdict = checker.Valid
		j.addChecked(&history.History{})
		j.distrustTiming()
		if j.strict() != want || j.official() != checker.Valid {
			t.Errorf("%s: %+v", names, j)
		}
	}
}

func TestUnknownVerdictHasReason(t *testing.T) {
	h := &history.History{Ops: []*history.Op{
		{Outcome: history.OK},
		{Outcome: history.Info, Code: history.Timeout, Operation: &kafka.Poll{}},
		{
			Outcome: history.Info, Code: history.Malformed, Text: "it is odd",
			Operation: &kafka.Poll{},
		},
	}}
	j := judgment{}
	j.checked.Official.Verdict, j.checked.Strict.Verdict = checker.Unknown, checker.Unknown
	j.addChecked(h)
	j.blameBusy("busy", false)
	reasons := j.causes.Reasons(false)
	if len(reasons) != 2 || !strings.Contains(reasons[0], "the 1 of 3 operations") ||
		!strings.HasSuffix(reasons[0], "it is odd") {
		t.Errorf("%q", reasons)
	}
}

func TestHeavyTrafficBlamesNoOtherProgram(t *testing.T) {
	for clients, want := range map[int]string{100: "sent 50000 messages", 1000: DefaultBusyAdvice} {
		var e Evidence
		e.Gauge.starved[Loading] = "it had no idle CPU time"
		e.AllMessages.Servers.Sent, e.AllMessages.Clients.Sent = 50_000, clients
		if got := e.busyReason(); !strings.Contains(got, want) {
			t.Errorf("%d messages of clients: %s", clients, got)
		}
	}
}
