package systemtest

import (
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/options"
)

// The load goes on after a violation. Maelstrom's verdict is known only if no line was rejected.
func TestViolationDoesNotEndTheTest(t *testing.T) {
	t.Parallel()
	for defect, official := range map[string]checker.Verdict{
		"spoof": checker.Valid, "double-reply": checker.Valid,
		"garbage": checker.Unknown, "null-read": checker.Unknown,
	} {
		o := toyOptions(t, 1)
		o.Rate = 100
		r, text, err := run(t, defect, o)
		if err != nil || r.Verdict != checker.Invalid || r.Official != official {
			t.Errorf("%s: %s, officially %s: %v", defect, r.Verdict, r.Official, err)
		}
		if r.Figures.Seconds < 0.9 || len(r.Violations) > 5 { // of one rule
			t.Errorf("%s: %v s, %d violations kept", defect, r.Figures.Seconds, len(r.Violations))
		}
		if strings.Count(text, "\nWARN node") > 1 {
			t.Errorf("%s: a rule has more than one warning", defect)
		}
	}
}

// A reply to init that breaks the protocol is reported as such, and not as a timeout.
func TestInvalidInitReplyHasAVerdict(t *testing.T) {
	t.Parallel()
	r, _, err := run(t, "init-without-id", toyOptions(t, 1))
	if err != nil || r.Verdict != checker.Invalid || !strings.Contains(r.Reasons[0], "in_reply_to") {
		t.Error(r.Verdict, r.Reasons, err)
	}
}

// The bench starts an extra node only if the test needs it, and says so.
func TestExtraNodeIsAnnounced(t *testing.T) {
	t.Parallel()
	for workload, want := range map[string][]string{"echo": {"n0"}, "lin-kv": {"probe0", "n0"}} {
		o := toyOptions(t, 0.05)
		o.Workload, o.NodeCount, o.WatchLeader = workload, 1, options.WatchAuto
		var started []string
		_, text, _ := run(t, "none", o, func(m *machine) {
			m.Nodes = func(id string, args []string) (*process.Running, error) {
				started = append(started, id)
				return launchToy("none")(id, args)
			}
		})
		if !slices.Equal(started, want) || strings.Contains(text, "probe0") != (len(want) > 1) {
			t.Errorf("%s: started %v", workload, started)
		}
	}
}
