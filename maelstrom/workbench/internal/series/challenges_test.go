package workbench

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/inprocess"
	"maelraft/maelstrom/workbench/report"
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
		o := DefaultOptions()
		o.caller.failed = func(error) {} // as the command has it
		if c.given != nil {
			o.Rate, o.Nemesis = 7, "kill"
		}
		var got []string
		for _, o := range chosen[0].tests(o, c.given) {
			o.caller = caller{} // otherwise the command would name the challenge
			got = append(got, strings.TrimPrefix(commandLine(o), "maelraft test "))
		}
		if strings.Join(got, "\n") != strings.Join(c.want, "\n") {
			t.Errorf("%s: got\n%s\nwant\n%s", c.name, strings.Join(got, "\n"), strings.Join(c.want, "\n"))
		}
	}
}

// The command that repeats a test names the challenge and the user's flags.
func TestChallengeCommandLine(t *testing.T) {
	chosen, _ := findChallenges("3d")
	o := DefaultOptions()
	o.Rate, o.Seed = 7, 5
	o.Bin, _ = os.Executable() // a challenge has no default for it
	for i, o := range chosen[0].tests(o, []string{"--rate"}) {
		if got := commandLine(o); got != "maelraft test --challenge 3d --bin "+shellQuote(o.Bin)+" --rate 7 --seed 5" {
			t.Errorf("test %d: %s", i+1, got)
		}
	}
}

// The test for dirty writes comes last, even if the user's flags merge the other two.
func TestAddedTestOfAChallenge(t *testing.T) {
	chosen, _ := findChallenges("6b")
	o := with(DefaultOptions(), always)
	all := chosen[0].tests(o, []string{"--nemesis", "--availability"})
	if len(all) != 2 || !strings.Contains(all[1].caller.header[0], "maelraft adds this test") {
		t.Fatalf("the tests are %+v", all)
	}
	if got, want := commandLine(all[1]), commandLine(all[0]); got != want {
		t.Errorf("it is repeated by %q, want %q", got, want)
	}
	if all = chosen[0].tests(Options{MaelstromQuirks: true}, nil); len(all) != 2 {
		t.Errorf("%d tests with --maelstrom-quirks", len(all))
	}
}

// The toy node supports only echo, unique-ids and g-counter. The other challenges fail, and the run
// continues after them.
func TestReportCard(t *testing.T) {
	o := toyOptions(t, 1)
	o.Rate = 50
	x := toyRunner(t, o, []string{"--time-limit", "--node-count", "--rate"})
	out := &bytes.Buffer{}
	code, err := x.runChallenges(t.Context(), allChallenges, out)
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	if !strings.HasPrefix(lines[0], "14 challenges with 19 tests, which take ") {
		t.Error(lines[0])
	}
	lines = lines[1:]
	_, answer, _ := strings.Cut(out.String(), "\nResult: INVALID in --challenge 3a\n")
	if code != ExitInvalid || err != nil || lines[len(challenges)] != "" || !strings.Contains(answer, "3 of 14 passed") {
		t.Fatalf("exit code %d, %v:\n%s", code, err, out)
	}
	for i, c := range challenges {
		ends := strings.HasSuffix(lines[i], " passed")
		if c.name == "4" { // the toy does not answer during a partition
			ends = strings.Contains(lines[i], " passed; ") && strings.HasSuffix(lines[i], "timed out.")
		}
		if can := slices.Contains([]string{"1", "2", "4"}, c.name); !strings.HasPrefix(lines[i], c.name+" ") || ends != can || !can && !strings.Contains(lines[i], "NOT PASSED: ") {
			t.Errorf("%s", lines[i])
		}
	}
}

// A missed target fails a challenge even if the results are correct. Failures under the strict
// rules alone are reported separately.
func TestTargets(t *testing.T) {
	result := func(messages, median, longest float64, strict checker.Verdict) Result {
		r := Result{}
		r.Options = DefaultOptions()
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
		first, again Result
		code         int
		says         string
	}{
		{result(29.9, 399, 599, checker.Valid), result(99, 9999, 9999, checker.Valid), ExitValid, "part one: passed"},
		{result(29, 399, 599, checker.Valid), result(0, 0, 0, checker.Valid), ExitValid, "report  first/report.html\n  report  again/report.html\n"},
		{result(30, 399, 599, checker.Valid), result(0, 0, 0, checker.Valid), ExitInvalid, "NOT PASSED: not all targets are met\n  ok      verdict: valid\n  MISSED  messages per operation: 30; the target is below 30"},
		{result(29, 400, 599, checker.Valid), result(0, 0, 0, checker.Valid), ExitInvalid, "MISSED  median latency until all nodes have a message: 400 ms; the target is below 400 ms"},
		{result(29, 399, 11110, checker.Valid), result(0, 0, 0, checker.Valid), ExitInvalid, "MISSED  maximum latency until all nodes have a message: 11110 ms; the target is below 600 ms"},
		{result(29, 399, 599, checker.Valid), result(0, 0, 0, checker.Invalid), ExitInvalid, "MISSED  verdict by the strict rules: invalid: lost. n7 lacks 41"},
		{result(29.99999, 399, 599, checker.Valid), result(0, 0, 0, checker.Valid), ExitValid, "29.99999; the target is below 30"},
		{confusing, result(0, 0, 0, checker.Valid), ExitValid, "ok      verdict: valid, but Maelstrom's own"},
	} {
		c.first.Store, c.again.Store = "first", "again"
		results := []Result{c.first, c.again}
		x := challengeRunner{DefaultOptions(), nil, func(context.Context, Options, io.Writer) (Result, error) {
			r := results[0]
			results = results[1:]
			return r, nil
		}}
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
	result, closing := "\nResult: INVALID", report.LineInvalid
	if code == ExitValid {
		result, closing = "\nResult: VALID", report.LineValid
	}
	if strings.Count(text, "\nResult: ") != 1 || !strings.Contains(text, result) ||
		!strings.HasSuffix(text, closing+"\n") || strings.Contains(text, ": passed") != (code == ExitValid) {
		t.Errorf("the exit code is %d, but the output is\n%s", code, text)
	}
}

// If a test fails by Maelstrom's rules, the reason is Maelstrom's and not a strict-only anomaly.
func TestOfficialReasons(t *testing.T) {
	r := Result{}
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
	var r Result
	r.Conclude(report.CausesOf([]string{"a wrong type"}, checker.Unknown, checker.Invalid))
	added := r
	added.Options.caller.forDirtyWrites = true
	for _, brief := range []bool{false, true} {
		card := score{results: []Result{r, added}}.card(brief)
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
		o := DefaultOptions()
		o.NodeCount = 0
		_, err := challengeRunner{opts: o, given: []string{c.given}}.runChallenges(t.Context(), c.name, io.Discard)
		if option := (*OptionError)(nil); !errors.As(err, &option) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("--challenge %s: %v", c.name, err)
		}
	}
}

// A multi-line crash error still takes one line per challenge.
func TestReportCardHasALineForEach(t *testing.T) {
	x := challengeRunner{DefaultOptions(), nil, func(context.Context, Options, io.Writer) (Result, error) {
		return Result{}, &CrashError{Node: "n0", Status: "exit status 1", Tail: []string{"Traceback", "KeyError: 'txn'"}}
	}}
	out := &bytes.Buffer{}
	_, err := x.runChallenges(t.Context(), allChallenges, out)
	card, _, _ := strings.Cut(out.String(), "\nResult: ")
	if n := strings.Count(card, "\n"); err != nil || n != len(challenges)+1 || strings.Count(card, "KeyError: 'txn'\n") != n-1 {
		t.Errorf("%v:\n%s", err, out)
	}
}

// With --quiet, a challenge prints one line.
func TestQuietChallenges(t *testing.T) {
	o := DefaultOptions()
	o.Quiet = true
	x := challengeRunner{o, nil, func(_ context.Context, _ Options, stdout io.Writer) (Result, error) {
		r := Result{}
		r.Official, r.Strict, r.Verdict = checker.Valid, checker.Valid, checker.Valid
		_, err := io.WriteString(stdout, report.LineValid)
		return r, err
	}}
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
	r := Result{}
	r.Official, r.Strict, r.Verdict = checker.Valid, checker.Valid, checker.Valid
	r.Figures.Operations.Total, r.Figures.ServersPerInvocation, r.Figures.OKShare = 1, 4.5, 0.99
	for _, c := range challenges {
		s := score{challenge: c, results: []Result{r}}
		has := strings.HasPrefix(s.summary(), "passed; messages per operation: 4.5; ")
		if want := c.name == "5b" || c.name == "5c"; has != want {
			t.Errorf("%s: %s", c.name, s.summary())
		}
	}
}

// Challenge 5c requires fewer messages than the latest valid test of 5b in the store.
func TestChallengeBaselineComesFromStore(t *testing.T) {
	o, needed := DefaultOptions(), 9.5
	o.Store = t.TempDir()
	x := challengeRunner{o, nil, func(_ context.Context, o Options, _ io.Writer) (Result, error) {
		r := Result{Options: o, Challenge: o.caller.challenge}
		r.Official, r.Strict, r.Verdict = checker.Valid, checker.Valid, checker.Valid
		r.Figures.Operations.Total, r.Figures.ServersPerInvocation, r.Figures.OKShare = 1, needed, 1
		var err error
		if r.Store, err = newStore(o.Store, o.Workload, storeTime, &storeErrors{}); err == nil {
			err = writeResults(r.Store, r)
		}
		return r, err
	}}
	for _, c := range []struct {
		name   string
		needed float64
		says   string
	}{
		{"5c", 9, "ok      messages per operation: 9\n"},
		{"5b", 8, "ok      messages per operation: 8\n"},
		{"5c", 7, "ok      messages per operation: 7; the target is below the 8 of 5b\n"},
		{"5c", 8, "MISSED  messages per operation: 8; the target is below the 8 of 5b\n"},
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
		o := chosen[0].tests(DefaultOptions(), nil)[i]
		if got := strings.Join(conditions(o, 1), "\n"); !strings.HasPrefix(got, "task     test "+want) {
			t.Error(got)
		}
	}
}

// The summary lists every missed target and the path of the report.
func TestSummaryListsMissedTargets(t *testing.T) {
	right, wrong := Result{}, Result{}
	right.Official, right.Store = checker.Valid, "first"
	wrong.Official, wrong.Store = checker.Invalid, "again"
	c, _ := findChallenges("3d")
	for _, test := range []struct {
		again  Result
		missed int
		page   string
	}{{right, 3, "(first/report.html)"}, {wrong, 4, "(again/report.html)"}} {
		got := score{challenge: c[0], results: []Result{right, test.again}}.summary()
		if strings.Count(got, ". Also ") != test.missed-1 || !strings.HasSuffix(got, test.page) {
			t.Error(got)
		}
	}
}

// The page of a valid test does not say "Valid" if the terminal says that its challenge has failed.
func TestPageShowsMissedTarget(t *testing.T) {
	t.Parallel()
	var page report.Story
	x := challengeRunner{opts: DefaultOptions()}
	x.run = func(_ context.Context, o Options, _ io.Writer) (r Result, _ error) {
		r.Conclude(nil)
		r.Figures.Operations.Total, r.Figures.OKShare = 10, 0.5
		page = o.caller.narrate(report.Story{Result: r.Result})
		return r, nil
	}
	chosen, _ := findChallenges("2")
	answer := x.try(t.Context(), chosen[0], io.Discard).answer()
	if page.Result.Verdict != checker.Invalid || answer.Verdict != checker.Invalid ||
		page.Result.FirstFinding().Text != answer.Finding.Text {
		t.Errorf("the page has %s, %q; the answer is %+v",
			page.Result.Verdict, page.Result.Reasons, answer)
	}
}

func TestStoppedChallengeHasNoVerdict(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer time.AfterFunc(22*time.Second, stop).Stop() // while the last cut outlasts the load
		ctx = inprocess.WithNodes(ctx, launchSketch(broadcastReplica(gossiping)))
		o, out := toyOptions(t, 0), &strings.Builder{}
		if _, err := RunChallenge(ctx, "3c", o, nil, out); !errors.Is(err, context.Canceled) {
			t.Errorf("the error is %v", err)
		}
		wantInAnswer(t, out.String(), "NO VERDICT", "the test was stopped")
		stored := CheckOptions{Files: []string{filepath.Join(o.Store, "latest")}}
		if r, err := Check(t.Context(), stored, io.Discard); r.Verdict != checker.Unknown {
			t.Errorf("check says %q: %v", r.Verdict, err)
		}
	})
}
