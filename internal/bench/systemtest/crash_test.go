package systemtest

import (
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
)

// No final phase could mend a wrong reply, so it counts. Maelstrom has no verdict after a crash.
func TestCrashDoesNotHideAnAnomaly(t *testing.T) {
	t.Parallel()
	crash := func(m *machine) {
		m.Starting = func(_ string, fail func(error)) {
			time.AfterFunc(time.Second, func() { fail(&process.CrashError{}) })
		}
	}
	for _, c := range []struct {
		defect string
		quirks bool
		want   checker.Verdict
		says   string
	}{
		{"lost-write", false, checker.Invalid, "Found before that: not-linearizable"},
		{"lost-write", true, checker.Unknown, "reject the test so far: not-linearizable"},
		{"none", false, checker.Unknown, "NO VERDICT"},
	} {
		o := toyOptions(t, 2).With(Flags{Rate: 150})
		o.MaelstromQuirks = c.quirks
		r, text, err := run(t, c.defect, o, crash)
		hasVerdict := err == nil
		if r.Verdict != c.want || hasVerdict != (c.want == checker.Invalid) {
			t.Errorf("%+v: %s, %v", c, r.Verdict, err)
		}
		if !strings.Contains(text, c.says) {
			t.Errorf("%+v:\n%s", c, text)
		}
		if again := checkPath(t, r.Store); again.Verdict != c.want {
			t.Errorf("%+v: maelraft check says %s", c, again.Verdict)
		}
	}
}
