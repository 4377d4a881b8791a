package judge

import (
	"context"
	"fmt"
	"testing"
	"time"

	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/workload"
)

func ending(err error, interrupted bool) edit {
	return func(e *Evidence) { e.RecordEnding(err, interrupted) }
}

func TestWhatCountsAfterEachEnding(t *testing.T) {
	t.Parallel()
	const (
		failed, none = "failure unknown/unknown", ", no verdict"
		busy         = failed + ", busy unknown/unknown"
		void         = "not-as-requested unknown/unknown" + none
		changed      = "changed-course unknown/valid"
	)
	crash := ending(&process.CrashError{}, false)
	timeout := ending(fmt.Errorf("init: %w", context.DeadlineExceeded), false)
	canceled := ending(context.Canceled, true)
	loaded := func(e *Evidence) { e.End = time.Second }
	ignoring := func(e *Evidence) { e.Test.Rules.IgnoresStarvation = true }
	noIdleTime := func(e *Evidence) { e.AlwaysSaturated = true }
	noRing := func(e *Evidence) { e.RefusedRing = true }
	lostBytes := func(e *Evidence) {
		e.Disks.AddCut("", figures.Losses{Lost: map[string]int64{"n0/log": 1}})
	}
	doubts := func(e *Evidence) { e.checked.Strict.Doubt("hard", "") }
	wrong := func(e *Evidence) { strictly("G0")(e); officially("G0")(e) }
	for name, c := range map[string]struct {
		edits []edit
		want  string
	}{
		"the time limit":           {[]edit{ending(nil, false)}, ""},
		"stopped without an error": {[]edit{ending(nil, true), wrong}, "G0 invalid/invalid"},
		"a violation":              {[]edit{ending(&protocol.Violation{}, false)}, changed},
		"a malformed reply":        {[]edit{ending(&workload.Malformed{}, false)}, changed},
		"stopped":                  {[]edit{loaded, canceled}, "stopped unknown/unknown"},
		"before the load":          {[]edit{canceled, mildLine, noRing}, void},
		"a bad option":             {[]edit{ending(&members.OptionError{}, false), wrong}, void},
		"a crash":                  {[]edit{loaded, crash}, failed + none},
		"missing elements":         {[]edit{crash, strictly(sets.Lost)}, failed + none},
		"nothing committed":        {[]edit{crash, strictly(isolation.EmptyGraph)}, failed + none},
		"Maelstrom's doubts":       {[]edit{crash, officially("G0")}, failed + none},
		"an anomaly":               {[]edit{crash, wrong, doubts}, failed + ", G0 invalid/invalid"},
		"with quirks": {
			[]edit{crash, wrong, quirks}, failed + ", G0 valid/invalid" + none,
		},
		"a mild line": {[]edit{crash, mildLine}, failed + ", protocol valid/invalid"},
		"a power cut": {
			[]edit{crash, lostBytes, quirks}, failed + ", power-cut valid/invalid",
		},
		"no io_uring": {[]edit{crash, noRing}, failed + ", io-uring unknown/unknown"},
		"but a load": {
			[]edit{loaded, crash, noRing}, failed + ", io-uring unknown/unknown" + none,
		},
		"an idle machine":   {[]edit{timeout, noIdleTime}, failed + none},
		"starved":           {[]edit{timeout, starvedLoad}, busy},
		"another error":     {[]edit{crash, starvedLoad, noIdleTime}, failed + none},
		"Maelstrom's rules": {[]edit{timeout, starvedLoad, ignoring}, failed + none},
		"and no idle time":  {[]edit{timeout, starvedLoad, ignoring, noIdleTime}, busy + none},
	} {
		e := evidenceOf("read", c.edits...)
		r := result.Result{Quirks: e.Test.Rules.Quirks}
		hasVerdict := Decide(&r, e, e.checked)
		got := describe(r.Causes)
		if !hasVerdict {
			got += none
		}
		if got != c.want {
			t.Errorf("%s:\n got %q\nwant %q", name, got, c.want)
		}
	}
}

func TestCrashedNodeIsNotMute(t *testing.T) {
	t.Parallel()
	if r := judged(evidenceOf(silent, failing(errBroken))); r.ViolationCount != 0 {
		t.Errorf("got %v", r.Violations)
	}
}

func TestVoidTestShowsNoAnomaly(t *testing.T) {
	t.Parallel()
	r := judged(evidenceOf("read", strictly("G0"), ending(&members.OptionError{}, false)))
	if len(r.Checked.Strict.Anomalies) > 0 {
		t.Errorf("got %+v", r.Checked)
	}
}

func TestOnlyBrokenRulesOfRaftOutlastAnError(t *testing.T) {
	t.Parallel()
	const rule = "one-vote-per-term"
	broken := result.Raft{
		Counts: true, Messages: 1, Rules: []result.RaftRule{{Name: rule, Violations: 1}},
		Findings: []result.RaftFinding{{Rule: rule}},
	}
	unchecked := result.Raft{Counts: true}
	for _, c := range []struct {
		raft   result.Raft
		quirks bool
		want   string
	}{
		{broken, false, rule + " invalid/invalid"},
		{broken, true, rule + " valid/invalid"},
		{unchecked, false, ""},
	} {
		e := &Evidence{raft: &raftcheck.Result{Raft: c.raft, Inconclusive: []string{"no message"}}}
		e.Test.Rules.Quirks = c.quirks
		if got := describe(reported(provenRaft(e))); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
