package workbench

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/checker/counters"
	"maelraft/maelstrom/workbench/checker/sets"
	"maelraft/maelstrom/workbench/clock"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/process"
	"maelraft/maelstrom/workbench/protocol"
	"maelraft/maelstrom/workbench/workload/kafka"
)

// The phases of a test, as its gauge counts them.
const (
	startPhase = iota
	loadPhase
	finalPhase
)

// starveIn makes a test of a campaign measure starvation in the given phases.
func starveIn(starved ...int) func(*bench) {
	return func(b *bench) {
		b.opts.caller.busyAdvice = campaignBusyAdvice(8)
		phase := -1
		b.gauge.measure = func() func() clock.Strain {
			strain := clock.Strain{Elapsed: 10 * time.Second, Saturated: true}
			if phase++; slices.Contains(starved, phase) {
				strain.Delayed = 4 * time.Second
			}
			return func() clock.Strain { return strain }
		}
	}
}

func TestStarvationDowngradesOnlyTiming(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		defect, availability string
		phase                int
		want                 checker.Verdict
	}{
		{"none", "", loadPhase, checker.Valid},
		{"none", "total", loadPhase, checker.Invalid}, // slowness does not cause error 22
		{"mute", "total", loadPhase, checker.Unknown},
		{"mute", "", loadPhase, checker.Unknown},
		{"mute", "", finalPhase, checker.Invalid},
		{"none", "total", finalPhase, checker.Invalid},
		{"mute", "", startPhase, checker.Invalid},
		{"late-init", "", startPhase, checker.Unknown},
		{"lost-write", "total", loadPhase, checker.Invalid},
		{"garbage", "", loadPhase, checker.Invalid},
	} {
		o := toyOptions(t, 1)
		o.Availability, o.Rate, o.MessagesLimit = c.availability, 100, 0
		r, text, err := run(t, c.defect, o, starveIn(c.phase))
		if err != nil || r.Verdict != c.want {
			t.Errorf("%+v: %s, %v", c, r.Verdict, err)
			continue
		}
		const advice = "lower --parallel, which is 8"
		advises := func(reason string) bool { return strings.Contains(reason, advice) }
		if c.want != checker.Invalid && !strings.Contains(text, advice) ||
			slices.ContainsFunc(r.Reasons, advises) != (c.want == checker.Unknown) {
			t.Errorf("%+v: %q\n%s", c, r.Reasons, text)
		}
		if got := failedVerdict([]Result{r}); (got == checker.Invalid) != (c.want == checker.Invalid) {
			t.Errorf("%+v: a challenge with this test is %s", c, got)
		}
	}
}

// Under the name maelstrom, a busy machine gets a note and does not change the exit code.
func TestStarvationKeepsMaelstromsVerdict(t *testing.T) {
	t.Parallel()
	const flags = "-n n0 -n n1 --concurrency 2n --rate 100 --time-limit 1 --seed 7"
	r, text, err := run(t, "mute", maelstromOptions(t, flags), starveIn(loadPhase))
	if err != nil || r.Verdict != checker.Invalid ||
		!strings.Contains(text, "Note: the machine was too busy") {
		t.Errorf("a mute node is %s, %v\n%s", r.Verdict, err, text)
	}
	_, _, err = run(t, "late-init", maelstromOptions(t, flags), starveIn(startPhase))
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a late init_ok must leave no verdict, but the error is %v", err)
	}
}

// A restarted node that misses the timeout of init ends the test, but the history is still checked.
func TestStarvedRestartKeepsAnomalies(t *testing.T) {
	t.Parallel()
	for defect, want := range map[string]checker.Verdict{
		"mute": checker.Unknown, "lost-write": checker.Invalid,
	} {
		o := toyOptions(t, 2)
		o.Rate, o.MessagesLimit = 100, 0
		r, _, err := run(t, defect, o, starveIn(loadPhase), func(b *bench) {
			time.AfterFunc(time.Second, func() { b.fail(context.DeadlineExceeded) })
		})
		if err != nil || r.Verdict != want ||
			!slices.Contains(r.Reasons, context.DeadlineExceeded.Error()) {
			t.Errorf("%s: %s, %q, %v", defect, r.Verdict, r.Reasons, err)
		}
	}
}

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

// maelraft check downgrades the anomalies that the test has downgraded.
func TestCheckKeepsDowngrade(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 0.2)
	o.Workload, o.Rate, o.NodeCount = "g-counter", 20, 1
	r, _, err := run(t, "mute", o, starveIn(loadPhase, finalPhase))
	if err != nil || r.Verdict != checker.Unknown || r.Checked.Strict.Verdict != checker.Invalid {
		t.Fatalf("%s, %+v, %v", r.Verdict, r.Checked.Strict, err)
	}
	if checked := checkPath(t, r.Store); checked.ExitCode() != ExitUnknown {
		t.Errorf("%+v", checked)
	}
}

// scripted makes each node reply with the line that answer returns, unless that is empty. answer
// gets the type of the request, and the start of a reply that lacks the two closing braces.
func scripted(answer func(kind, reply string) string) process.Launcher {
	return launch(func(_ []string, _ *gate, in io.Reader, out io.WriteCloser, _ io.Writer) int {
		for lines := bufio.NewScanner(in); lines.Scan(); {
			m, _ := protocol.ParseLine(lines.Bytes(), false)
			reply := fmt.Sprintf(`{"src":%q,"dest":%q,"body":{"type":"%s_ok","in_reply_to":%s`,
				m.Dest, m.Src, m.Kind, protocol.Field(m.Body, "msg_id"))
			if line := answer(m.Kind, reply); line != "" {
				_, _ = fmt.Fprintln(out, line)
			}
		}
		return 0
	})
}

// An error that ends the test does not take away the verdict of an earlier violation.
func TestViolationOutlastsError(t *testing.T) {
	t.Parallel()
	for name, answer := range map[string]func(kind, reply string) string{
		"debug text and no init_ok": func(_, _ string) string { return "starting" },
		"an extra field in topology_ok": func(kind, reply string) string {
			if kind == "topology" {
				return reply + `},"extra":1}`
			}
			return reply + "}}"
		},
	} {
		for _, starved := range [][]int{nil, {startPhase}} {
			o := toyOptions(t, 1)
			o.Workload, o.NodeCount = "broadcast", 1
			r, _, err := run(t, "none", o, starveIn(starved...), using(scripted(answer)))
			if err != nil || r.Verdict != checker.Invalid || len(r.Reasons) < 2 ||
				r.Reasons[0] != r.Violations[0].Error() {
				t.Errorf("%s, starved in %v: %s, %q, %v", name, starved, r.Verdict, r.Reasons, err)
			}
		}
	}
}

// Starvation explains a final value only if it came in the final phase and the value is too low.
func TestStarvationDowngradesOnlyLateCounters(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		value, phase int
		want         checker.Verdict
	}{
		{0, finalPhase, checker.Unknown},
		{0, loadPhase, checker.Invalid},
		{9999, finalPhase, checker.Invalid},
	} {
		for _, quirks := range []bool{false, true} {
			o := toyOptions(t, 1)
			o.Workload, o.Rate, o.NodeCount, o.MaelstromQuirks = "g-counter", 20, 1, quirks
			stuck := scripted(func(kind, reply string) string {
				if kind == "read" {
					reply += fmt.Sprintf(`,"value":%d`, c.value)
				}
				return reply + "}}"
			})
			r, _, err := run(t, "none", o, starveIn(c.phase), using(stuck))
			if err != nil || r.Verdict != c.want {
				t.Errorf("%+v, quirks %v: %s, %q, %v", c, quirks, r.Verdict, r.Reasons, err)
			}
		}
	}
}

// maelraft check agrees with a challenge that missed a target while one of its tests was starved.
func TestCheckKeepsDowngradeOfChallenge(t *testing.T) {
	t.Parallel()
	chosen, _ := findChallenges("3d")
	s := score{challenge: chosen[0]}
	for _, starved := range [][]int{nil, {loadPhase}} {
		r, _ := mustRun(t, "none", toyOptions(t, 0.2), starveIn(starved...))
		s.results = append(s.results, r)
	}
	if err := s.storeMissed(); err != nil || s.verdict() != checker.Unknown {
		t.Fatalf("%s, %v", s.verdict(), err)
	}
	for _, r := range s.results {
		if code := checkPath(t, r.Store).ExitCode(); code != ExitUnknown {
			t.Errorf("exit code %d", code)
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
	for clients, want := range map[int]string{100: "sent 50000 messages", 1000: defaultBusyAdvice} {
		var e evidence
		e.gauge.starved[loading] = "it had no idle CPU time"
		e.allMessages.Servers.Sent, e.allMessages.Clients.Sent = 50_000, clients
		if got := e.busyReason(); !strings.Contains(got, want) {
			t.Errorf("%d messages of clients: %s", clients, got)
		}
	}
}
