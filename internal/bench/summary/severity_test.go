package summary

import (
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/result"
)

func TestBesidesNamesOnlyWhatMaelstromAccepts(t *testing.T) {
	t.Parallel()
	const ok, bad, only = checker.Valid, checker.Invalid, "Only the strict rules reject: "
	anomaly := func(name string, official, strict checker.Verdict) result.Cause {
		return result.Cause{Text: name + " (1)", Anomaly: name, Official: official, Strict: strict}
	}
	lost, long := anomaly("lost", bad, bad), strings.Repeat("x", noteColumns)
	for _, c := range []struct {
		all  result.Causes
		want string
	}{
		{result.Causes{anomaly("stale", ok, bad), lost}, only + "stale"},
		{
			result.Causes{anomaly("stale", ok, bad), anomaly(long, ok, bad), lost},
			only + "stale (+1 more)",
		},
		{result.Causes{anomaly(long, ok, bad), lost}, only + long},
		{result.Causes{
			anomaly(checker.SilentNode, ok, bad), anomaly("lost", ok, bad), anomaly("sum", bad, ok),
		}, only + checker.SilentNode},
	} {
		first, notes := c.all.Reasons(false)[0], Besides(c.all, result.Finding{Name: "lost"}, false)
		if first != lost.Text || !slices.Equal(notes, []string{c.want}) {
			t.Errorf("got %q and %q, want %q", first, notes, c.want)
		}
	}
}

func TestBesidesDoesNotSpeakForACheckerThatGaveUp(t *testing.T) {
	t.Parallel()
	r := result.Result{Quirks: true}
	r.Conclude(result.Causes{
		{Text: "it cannot judge", Checker: true, Official: checker.Unknown, Strict: checker.Valid},
		{Text: "unseen (1)", Anomaly: "unseen", Official: checker.Valid, Strict: checker.Invalid},
	})
	notes := Besides(r.Causes, FirstFinding(r), true)
	if !slices.Equal(notes, []string{"The strict rules reject: unseen"}) {
		t.Error(notes)
	}
}

func TestBlockingViolationDoesNotHideAnomalies(t *testing.T) {
	t.Parallel()
	var r result.Result
	r.Conclude(result.Causes{
		{Text: "lost (1)", Anomaly: "lost", Official: checker.Invalid, Strict: checker.Invalid},
		{Text: "node n0 broke the protocol: it is odd", Strict: checker.Invalid, Blocking: true},
	})
	notes := Besides(r.Causes, FirstFinding(r), false)
	if !slices.Equal(notes, []string{"Possibly caused by that: lost"}) {
		t.Error(notes)
	}
}
