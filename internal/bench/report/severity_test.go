package report

import (
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
)

func TestBesidesNamesOnlyWhatMaelstromAccepts(t *testing.T) {
	t.Parallel()
	const ok, bad, only = checker.Valid, checker.Invalid, "Only the strict rules reject: "
	anomaly := func(name string, official, strict checker.Verdict) Cause {
		return Cause{Text: name + " (1)", Anomaly: name, Official: official, Strict: strict}
	}
	lost, long := anomaly("lost", bad, bad), strings.Repeat("x", noteColumns)
	for _, c := range []struct {
		all  Causes
		want string
	}{
		{Causes{anomaly("stale", ok, bad), lost}, only + "stale"},
		{Causes{anomaly("stale", ok, bad), anomaly(long, ok, bad), lost}, only + "stale (+1 more)"},
		{Causes{anomaly(long, ok, bad), lost}, only + long},
		{Causes{
			anomaly(checker.SilentNode, ok, bad), anomaly("lost", ok, bad), anomaly("sum", bad, ok),
		}, only + checker.SilentNode},
	} {
		first, notes := c.all.Reasons(false)[0], c.all.Besides(Finding{Name: "lost"}, false)
		if first != lost.Text || !slices.Equal(notes, []string{c.want}) {
			t.Errorf("got %q and %q, want %q", first, notes, c.want)
		}
	}
}

func TestBesidesDoesNotSpeakForACheckerThatGaveUp(t *testing.T) {
	t.Parallel()
	r := Result{Quirks: true}
	r.Conclude(Causes{
		{Text: "it cannot judge", Checker: true, Official: checker.Unknown, Strict: checker.Valid},
		{Text: "unseen (1)", Anomaly: "unseen", Official: checker.Valid, Strict: checker.Invalid},
	})
	notes := r.Causes.Besides(r.FirstFinding(), true)
	if !slices.Equal(notes, []string{"The strict rules reject: unseen"}) {
		t.Error(notes)
	}
}

func TestBlockingViolationDoesNotHideAnomalies(t *testing.T) {
	t.Parallel()
	var r Result
	r.Conclude(Causes{
		{Text: "lost (1)", Anomaly: "lost", Official: checker.Invalid, Strict: checker.Invalid},
		{Text: "node n0 broke the protocol: it is odd", Strict: checker.Invalid, Blocking: true},
	})
	notes := r.Causes.Besides(r.FirstFinding(), false)
	if !slices.Equal(notes, []string{"Possibly caused by that: lost"}) {
		t.Error(notes)
	}
}
