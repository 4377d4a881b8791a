package judge

import (
	"slices"
	"testing"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/resultfile"
	"maelraft/maelstrom/workbench/internal/subject"
)

func TestReleasedCountJoinsItsRewordedCause(t *testing.T) {
	t.Parallel()
	var j judgment
	j.add(subject.Subject{Kind: subject.History, Name: "lost", Count: 4}, checker.Invalid, "xyzzy")
	j.addStoredRun(storedRun{&resultfile.Run{
		Official: checker.Invalid, Strict: checker.Invalid,
		Reasons: []string{"lost (4)", "lost (5)"},
	}}, &history.History{}, false)
	if got := j.causes.Reasons(false); !slices.Equal(got, []string{"xyzzy", "lost (5)"}) {
		t.Errorf("got %q", got)
	}
}

func TestCheckShowsTheFirstLineOfACrash(t *testing.T) {
	t.Parallel()
	crashed := storedRun{&resultfile.Run{
		Official: checker.Unknown, Strict: checker.Unknown,
		Reasons: []string{"node n0 ended.\nIts last stderr lines:\n  oops"},
	}}
	var j judgment
	j.addStoredRun(crashed, &history.History{}, false)
	want := []string{"node n0 ended. (results.json has the details)"}
	if got := j.causes.Reasons(false); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOtherModelsReplaceStoredAnomalies(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		reasons     []string
		otherModels bool
		want        checker.Verdict
	}{
		{[]string{"G2-item (3)"}, false, checker.Invalid},
		{[]string{"G2-item (3)"}, true, checker.Valid},
		{[]string{"G2-item (3)", "a node was mute"}, true, checker.Invalid},
	} {
		run := storedRun{&resultfile.Run{
			Official: checker.Invalid, Strict: checker.Invalid, Reasons: c.reasons,
		}}
		run.Checked.Strict = resultfile.Reading{
			Verdict: checker.Invalid, Counts: map[string]int{"G2-item": 3},
		}
		j := judgment{}
		if j.addStoredRun(run, &history.History{}, c.otherModels); j.strict() != c.want {
			t.Errorf("%+v: %s", c, j.strict())
		}
	}
}
