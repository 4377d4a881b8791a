package series

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/check"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/options/shell"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/series/exit"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/summary"
	"maelraft/internal/bench/terminal"
)

// A challenge uses the course's options, except for flags that the user gave.
func TestChallengeOptions(t *testing.T) {
	for _, c := range []struct {
		name  string
		given []string
		want  []string // a command for each test
	}{
		{"1", nil, []string{"--workload echo --node-count 1 --concurrency 1n --time-limit 10"}},
		{"2", nil, []string{"--workload unique-ids --node-count 3 --concurrency 1n --rate 1000 --time-limit 30 --nemesis partition --availability total"}},
		{"3D", nil, []string{
			"--workload broadcast --node-count 25 --concurrency 1n --latency 100",
			"--workload broadcast --node-count 25 --concurrency 1n --latency 100 --nemesis partition",
		}},
		{"3d", []string{"--rate", "--nemesis"}, []string{"--workload broadcast --node-count 25 --concurrency 1n --rate 7 --latency 100 --nemesis kill"}},
		{"5b", nil, []string{"--workload kafka --node-count 2 --rate 1000"}},
		{"6c", nil, []string{
			"--workload txn-rw-register --consistency-models read-committed --node-count 2 --rate 1000 --nemesis partition --availability total",
			"--workload txn-rw-register --max-txn-length 16 --max-writes-per-key 4 " +
				"--consistency-models read-committed --node-count 2 --rate 250 --time-limit 5 " +
				"--latency 5",
		}},
	} {
		chosen, err := findChallenges(c.name)
		if err != nil || len(chosen) != 1 {
			t.Fatalf("%s: %v %v", c.name, chosen, err)
		}
		o := plain()
		o.Added.Failed = func(error) {} // as the command has it
		if c.given != nil {
			o.Rate, o.Nemesis = 7, "kill"
		}
		var got []string
		for _, o := range chosen[0].tests(o, c.given) {
			o.Added = options.Additions{} // otherwise the command would name the challenge
			got = append(got, strings.TrimPrefix(o.Command(), "maelraft test "))
		}
		if strings.Join(got, "\n") != strings.Join(c.want, "\n") {
			t.Errorf("%s: got\n%s\nwant\n%s", c.name, strings.Join(got, "\n"), strings.Join(c.want, "\n"))
		}
	}
}

// The command that repeats a test names the challenge and the user's flags.
func TestChallengeCommandLine(t *testing.T) {
	chosen, _ := findChallenges("3d")
	o := plain()
	o.Rate, o.Seed = 7, 5
	o.Bin, _ = os.Executable() // a challenge has no default for it
	for i, o := range chosen[0].tests(o, []string{"--rate"}) {
		if got := o.Command(); got != "maelraft test --challenge 3d --bin "+shell.Quote(o.Bin)+" --rate 7 --seed 5" {
			t.Errorf("test %d: %s", i+1, got)
		}
	}
}

// The test for dirty writes comes last, even if the user's flags merge the other two.
func TestAddedTestOfAChallenge(t *testing.T) {
	chosen, _ := findChallenges("6b")
	o := plain().With(always)
	all := chosen[0].tests(o, []string{"--nemesis", "--availability"})
	if len(all) != 2 || !strings.Contains(all[1].Added.Purpose[0], "maelraft adds this test") {
		t.Fatalf("the tests are %+v", all)
	}
	if got, want := all[1].Command(), all[0].Command(); got != want {
		t.Errorf("it is repeated by %q, want %q", got, want)
	}
	if all = chosen[0].tests(plain().With(flags{MaelstromQuirks: true}), nil); len(all) != 2 {
		t.Errorf("%d tests with --maelstrom-quirks", len(all))
	}
}

// A missed target fails a challenge even if the results are correct. Failures under the strict
// rules alone are reported separately.
func TestTargets(t *testing.T) {
	result := func(messages, median, longest float64, strict checker.Verdict) store.Result {
		r := store.Result{}
		r.Official, r.Strict, r.Verdict = checker.Valid, strict, strict
		r.Figures.Operations.Total, r.Figures.ServersPerInvocation = 1, messages
		r.Checked.Figures = []checker.Figure{{Name: "stable-latency 0.5", Value: median}, {Name: "stable-latency 1", Value: longest}}
		if strict != checker.Valid {
			r.Reasons = []string{"lost (1)"}
			r.Checked.Strict.Report("lost", nil, "n7 lacks 41")
		}
		return r
	}
	confusing := result(29, 399, 599, checker.Valid)
	confusing.Official = checker.Unknown
	for _, c := range []struct {
		first, again store.Result
		code         int
		says         string
	}{
		{
			result(29.9, 399, 599, checker.Valid), result(99, 9999, 9999, checker.Valid),
			exit.Valid,
			"part one: passed",
		},
		{
			result(29, 399, 599, checker.Valid), result(0, 0, 0, checker.Valid), exit.Valid,
			"report  first/report.html\n  report  again/report.html\n",
		},
		{result(30, 399, 599, checker.Valid), result(0, 0, 0, checker.Valid), exit.Invalid, "NOT PASSED: not all targets are met\n  ok      verdict: valid\n  MISSED  messages per operation: 30; the target is below 30"},
		{result(29, 400, 599, checker.Valid), result(0, 0, 0, checker.Valid), exit.Invalid, "MISSED  median latency until all nodes have a message: 400 ms; the target is below 400 ms"},
		{result(29, 399, 11110, checker.Valid), result(0, 0, 0, checker.Valid), exit.Invalid, "MISSED  maximum latency until all nodes have a message: 11110 ms; the target is below 600 ms"},
		{
			result(29, 399, 599, checker.Valid), result(0, 0, 0, checker.Invalid), exit.Invalid,
			"MISSED  verdict by the strict rules: invalid: lost. n7 lacks 41",
		},
		{
			result(29.99999, 399, 599, checker.Valid), result(0, 0, 0, checker.Valid), exit.Valid,
			"29.99999; the target is below 30",
		},
		{
			confusing, result(0, 0, 0, checker.Valid), exit.Valid,
			"ok      verdict: valid, but Maelstrom's own",
		},
	} {
		c.first.Store, c.again.Store = "first", "again"
		results := []store.Result{c.first, c.again}
		x := challengeRunner{
			plain(), nil,
			func(context.Context, options.Request, io.Writer) (store.Result, error) {
				r := results[0]
				results = results[1:]
				return r, nil
			},
		}
		out := &bytes.Buffer{}
		if code, err := x.runChallenges(t.Context(), "3d", out); code != c.code || err != nil || !strings.Contains(out.String(), c.says) {
			t.Errorf("exit code %d, want %d, %v; %q is not in\n%s", code, c.code, err, c.says, out)
		}
		checkOneVerdict(t, out.String(), c.code)
	}
}

// checkOneVerdict requires that the scorecard, the answer and the closing line fit the exit code.
func checkOneVerdict(t *testing.T, text string, code int) {
	t.Helper()
	result, closing := "\nResult: INVALID", terminal.LineInvalid
	if code == exit.Valid {
		result, closing = "\nResult: VALID", terminal.LineValid
	}
	if strings.Count(text, "\nResult: ") != 1 || !strings.Contains(text, result) ||
		!strings.HasSuffix(text, closing+"\n") ||
		strings.Contains(text, ": passed") != (code == exit.Valid) {
		t.Errorf("the exit code is %d, but the output is\n%s", code, text)
	}
}

// If a test fails by Maelstrom's rules, the reason is Maelstrom's and not a strict-only anomaly.
func TestOfficialReasons(t *testing.T) {
	r := store.Result{}
	r.Official, r.Checked.Official.Verdict = checker.Invalid, checker.Valid
	r.Checked.Strict.Report("lost", nil, "n7 lacks 41")
	r.Reasons = []string{"lost (1)", "0.95 were ok"}
	r.OfficialReasons = r.Reasons[1:]
	if got := whyOfficially(r); got != "0.95 were ok" {
		t.Error(got)
	}
	r.Checked.Official, r.Verdict, r.Strict = r.Checked.Strict, checker.Invalid, checker.Invalid
	if got := whyOfficially(r); got != "lost. n7 lacks 41" {
		t.Error(got)
	}
}

func TestCardHasTheVerdictThatCounts(t *testing.T) {
	t.Parallel()
	var r store.Result
	r.Conclude(result.CausesOf([]string{"a wrong type"}, checker.Unknown, checker.Invalid))
	for _, brief := range []bool{false, true} {
		s := score{results: []store.Result{r, r}, names: []string{"verdict", forDirtyWrites}}
		card := s.card(brief)
		if !strings.Contains(card, "strict rules: invalid in the test for dirty writes") ||
			!strings.Contains(card, "verdict: unknown by Maelstrom's rules") ||
			!strings.Contains(card, "verdict by the strict rules: invalid") {
			t.Error(card)
		}
	}
}

// Invalid options are rejected before any test runs.
func TestChallengeRejectsBadOptions(t *testing.T) {
	for _, c := range []struct{ name, given, says string }{
		{"3", "", "3a, 3b, 3c, 3d"},
		{"3a", "--workload", "cannot be combined with --challenge"},
		{"all", "--node-count", "--node-count must be"},
	} {
		o := plain()
		o.NodeCount = 0
		_, err := challengeRunner{opts: o, given: []string{c.given}}.runChallenges(t.Context(), c.name, io.Discard)
		if _, ok := errors.AsType[*options.Error](err); !ok ||
			!strings.Contains(err.Error(), c.says) {
			t.Errorf("--challenge %s: %v", c.name, err)
		}
	}
}

// A multi-line crash error still takes one line per challenge.
func TestReportCardHasALineForEach(t *testing.T) {
	x := challengeRunner{
		plain(), nil,
		func(context.Context, options.Request, io.Writer) (store.Result, error) {
			return store.Result{}, &process.CrashError{
				Node: "n0", Status: "exit status 1",
				Tail: []string{"Traceback", "KeyError: 'txn'"},
			}
		},
	}
	out := &bytes.Buffer{}
	_, err := x.runChallenges(t.Context(), allChallenges, out)
	card, _, _ := strings.Cut(out.String(), "\nResult: ")
	if n := strings.Count(card, "\n"); err != nil || n != len(challenges)+1 || strings.Count(card, "KeyError: 'txn'\n") != n-1 {
		t.Errorf("%v:\n%s", err, out)
	}
}

// With --quiet, a challenge prints one line.
func TestQuietChallenges(t *testing.T) {
	o := plain()
	o.Quiet = true
	x := challengeRunner{
		o, nil,
		func(_ context.Context, _ options.Request, stdout io.Writer) (store.Result, error) {
			r := store.Result{}
			r.Official, r.Strict, r.Verdict = checker.Valid, checker.Valid, checker.Valid
			_, err := io.WriteString(stdout, terminal.LineValid)
			return r, err
		},
	}
	for name, want := range map[string]string{
		"3b": "Challenge 3b, broadcast, five nodes: passed\n", allChallenges: "7 of 14 passed. For details, run one with --challenge NAME.\n",
	} {
		out := &bytes.Buffer{}
		if _, err := x.runChallenges(t.Context(), name, out); err != nil || out.String() != want {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}

// The summary includes the measurements that users compare between challenges.
func TestFiguresToBeat(t *testing.T) {
	r := store.Result{}
	r.Official, r.Strict, r.Verdict = checker.Valid, checker.Valid, checker.Valid
	r.Figures.Operations.Total, r.Figures.ServersPerInvocation, r.Figures.OKShare = 1, 4.5, 0.99
	for _, c := range challenges {
		s := scoreOf(c, r)
		has := strings.HasPrefix(s.summary(), "passed; messages per operation: 4.5; ")
		if want := c.name == "5b" || c.name == "5c"; has != want {
			t.Errorf("%s: %s", c.name, s.summary())
		}
	}
}

// Challenge 5c requires fewer messages than the latest valid test of 5b in the store.
func TestChallengeBaselineComesFromStore(t *testing.T) {
	o, needed := plain(), 9.5
	o.Store = t.TempDir()
	x := challengeRunner{
		o, nil,
		func(_ context.Context, o options.Request, _ io.Writer) (store.Result, error) {
			r := store.Result{Challenge: o.Added.Challenge}
			r.Official, r.Strict, r.Verdict = checker.Valid, checker.Valid, checker.Valid
			r.Figures.Operations.Total, r.Figures.ServersPerInvocation, r.Figures.OKShare = 1, needed, 1
			if needed == 6 { // a leniency does not keep a test from being the baseline
				r.Conclude(result.Causes{{
					Subject:  subject.Of(subject.Leniency, "held-message"),
					Official: checker.Unknown, Strict: checker.Valid,
				}})
			}
			dir, err := store.Create(o.Store, o.Workload)
			if err != nil {
				return r, err
			}
			text, err := json.Marshal(r)
			dir.Write(resultfile.Name, text)
			r.Store = dir.Path
			return r, err
		},
	}
	for _, c := range []struct {
		name   string
		needed float64
		says   string
	}{
		{"5c", 9, "ok      messages per operation: 9\n"},
		{"5b", 8, "ok      messages per operation: 8\n"},
		{"5c", 7, "ok      messages per operation: 7; the target is below the 8 of 5b\n"},
		{"5c", 8, "MISSED  messages per operation: 8; the target is below the 8 of 5b\n"},
		{"5b", 6, "ok      messages per operation: 6\n"},
		{"5c", 8, "MISSED  messages per operation: 8; the target is below the 6 of 5b\n"},
	} {
		needed = c.needed
		out := &bytes.Buffer{}
		if _, err := x.runChallenges(t.Context(), c.name, out); err != nil || !strings.Contains(out.String(), c.says) {
			t.Errorf("%v: %q is not in\n%s", err, c.says, out)
		}
	}
	// With --challenge all, both tests run the same program, so there is no baseline.
	out := &bytes.Buffer{}
	_, err := x.runChallenges(t.Context(), allChallenges, out)
	if want := "messages per operation: 8; "; err != nil || strings.Count(out.String(), want) != 2 {
		t.Errorf("%v: %q is not twice in\n%s", err, want, out)
	}
}

// The header and the report of each test name its challenge.
func TestHeaderNamesChallenge(t *testing.T) {
	chosen, _ := findChallenges("3d")
	for i, want := range []string{"1 of 2 of --challenge 3d: efficient broadcast, part one\ntargets  correct results; messages per operation: below 30; ", "2 of 2 of --challenge 3d: efficient broadcast, part one\ntargets  correct results, with --nemesis partition\n"} {
		o := chosen[0].tests(plain(), nil)[i]
		if got := conditions(o); !strings.HasPrefix(got, "task     test "+want) {
			t.Error(got)
		}
	}
}

// The summary lists every missed target and the path of the report.
func TestSummaryListsMissedTargets(t *testing.T) {
	right, wrong := store.Result{}, store.Result{}
	right.Official, right.Store = checker.Valid, "first"
	wrong.Official, wrong.Store = checker.Invalid, "again"
	c, _ := findChallenges("3d")
	for _, test := range []struct {
		again  store.Result
		missed int
		page   string
	}{{right, 3, "(first/report.html)"}, {wrong, 4, "(again/report.html)"}} {
		got := scoreOf(c[0], right, test.again).summary()
		if strings.Count(got, ". Also ") != test.missed-1 || !strings.HasSuffix(got, test.page) {
			t.Error(got)
		}
	}
}

// The page of a valid test does not say "Valid" if the terminal says that its challenge has failed.
func TestPageShowsMissedTarget(t *testing.T) {
	t.Parallel()
	var page result.Story
	x := challengeRunner{opts: plain()}
	x.run = func(_ context.Context, o options.Request, _ io.Writer) (r store.Result, _ error) {
		r.Conclude(nil)
		r.Figures.Operations.Total, r.Figures.OKShare = 10, 0.5
		page = o.Added.Narrate(result.Story{Result: r.Result})
		return r, nil
	}
	chosen, _ := findChallenges("2")
	answer := x.try(t.Context(), chosen[0], io.Discard).answer()
	if page.Result.Verdict != checker.Invalid || answer.Verdict != checker.Invalid ||
		summary.FirstFinding(page.Result).Text != answer.Finding.Text {
		t.Errorf("the page has %s, %q; the answer is %+v",
			page.Result.Verdict, page.Result.Reasons, answer)
	}
}

func TestAnswerOfAChallengeIsItsWorstTest(t *testing.T) {
	t.Parallel()
	var s score
	for _, strict := range []checker.Verdict{checker.Unknown, checker.Invalid, checker.Valid} {
		var r store.Result
		r.Conclude(result.CausesOf([]string{"a reason"}, checker.Valid, strict))
		s.results = append(s.results, r)
	}
	if got := s.decisive().Verdict; got != checker.Invalid {
		t.Errorf("the answer is about the test that is %s", got)
	}
}

func TestFlagsCanMakeTheAddedTestLighter(t *testing.T) {
	t.Parallel()
	given := []string{"--rate", "--time-limit", "--max-writes-per-key"}
	for _, c := range challenges {
		if c.dirtyWrites == nil {
			continue
		}
		for typed, want := range map[[3]float64][3]float64{
			{100, 2, 8}: {100, 2, 8}, {500, 10, 2}: {250, 5, 4}, {100, 30, 4}: {100, 5, 4},
		} {
			o := plain()
			o.Rate, o.TimeLimit, o.MaxWritesPerKey = typed[0], typed[1], int(typed[2])
			all := c.tests(o, given)
			o = all[len(all)-1]
			if got := [3]float64{o.Rate, o.TimeLimit, float64(o.MaxWritesPerKey)}; got != want {
				t.Errorf("%s with %v: the added test has %v, want %v", c.name, typed, got, want)
			}
		}
	}
}

func TestWhichTestsHaveALastCut(t *testing.T) {
	const outlasts = "from 17 s until 3 s after the load"
	for _, c := range []struct {
		challenge string
		typed     options.Flags
		given     []string
		want      []string // for each test
	}{
		{"2", flags{}, nil, []string{"from 27 s until the end"}},
		{"3b", flags{}, nil, []string{""}},
		{"3d", flags{}, nil, []string{"", outlasts}},
		{"6c", flags{}, nil, []string{outlasts, ""}},
		{"3b", flags{Nemesis: "kill,partition"}, []string{"--nemesis"}, []string{outlasts}},
		{"3c", flags{Nemesis: "kill"}, []string{"--nemesis"}, []string{""}},
		{"3c", flags{NodeCount: 1}, []string{"--node-count"}, []string{""}},
		{
			"2",
			flags{TimeLimit: 1},
			[]string{"--time-limit"},
			[]string{"from 0.5 s until the end"},
		},
	} {
		chosen, _ := findChallenges(c.challenge)
		var got []string
		for _, o := range chosen[0].tests(plain().With(c.typed), c.given) {
			_, when, _ := strings.Cut(conditions(o), " is isolated ")
			when, _, _ = strings.Cut(when, "\n")
			got = append(got, when)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s %v: got %q, want %q", c.challenge, c.given, got, c.want)
		}
	}
}

func TestWhichTestsAddStaleness(t *testing.T) {
	first := func(name string) options.Request {
		chosen, _ := findChallenges(name)
		return chosen[0].tests(plain(), nil)[0]
	}
	four := first("4")
	alone := four
	alone.Added = options.Additions{}
	for name, c := range map[string]struct {
		o    options.Request
		want time.Duration
	}{
		"challenge 4":  {four, 19 * time.Second},
		"short":        {four.With(flags{TimeLimit: 1}), time.Second / 2},
		"quirks":       {four.With(flags{MaelstromQuirks: true}), 0},
		"no services":  {four.With(flags{NoServices: true}), 0},
		"no challenge": {alone, 0},
		"challenge 6c": {first("6c"), 0},
	} {
		named := strings.Contains(conditions(c.o), "staleness")
		if got := c.o.Preview().Faults.StaleFrom; got != c.want || named != (got > 0) {
			t.Errorf("%s: stale from %v, want %v; in the header: %v", name, got, c.want, named)
		}
	}
}

func TestMissedTargetsCount(t *testing.T) {
	t.Parallel()
	var r store.Result
	r.Official, r.Store = checker.Valid, t.TempDir()
	if err := os.CopyFS(r.Store, os.DirFS("../testdata/runs/87d5c25/valid")); err != nil {
		t.Fatal(err)
	}
	s := scoreOf(challenge{name: "x", targets: []target{allOK}}, r)
	stored := s.storeMissed()
	source, err := check.Find(r.Store)
	if err = errors.Join(stored, err); err != nil {
		t.Fatal(err)
	}
	checked, err := source.Check(t.Context(), check.Options{})
	if got := checked.Causes.Verdict(false); got != checker.Invalid || s.verdict() != got {
		t.Errorf("check says %s, the challenge says %s: %v", got, s.verdict(), err)
	}
}
