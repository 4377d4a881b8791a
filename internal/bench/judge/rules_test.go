package judge

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/counters"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/workload"
	"maelraft/maelstrom/transport"
)

// ruleCase is the evidence for a rule, and what describe must say of its causes.
type ruleCase struct {
	evidence *Evidence
	want     string
}

// checkRule also requires that the table has the rule, and that the rule leaves the evidence alone.
func checkRule(t *testing.T, rule func(*Evidence) []cause, cases map[string]ruleCase) {
	t.Helper()
	t.Parallel()
	for name, c := range cases {
		c.evidence.complete(c.evidence.checked)
		ops := append([]*history.Op(nil), c.evidence.History.Ops...)
		found := rule(c.evidence)
		if got := describe(reported(found)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		inTable := describe(reported(c.evidence.applyRules()))
		if !strings.Contains(inTable, c.want) {
			t.Errorf("%s: the table finds only %q", name, inTable)
		}
		again := rule(c.evidence)
		if !reflect.DeepEqual(found, again) || !reflect.DeepEqual(ops, c.evidence.History.Ops) {
			t.Errorf("%s: the rule has changed the evidence", name)
		}
	}
}

func TestStrictAnomalies(t *testing.T) {
	verdict := func(v checker.Verdict) edit {
		return func(e *Evidence) { e.checked.Strict.Verdict = v }
	}
	doubt := func(e *Evidence) { e.checked.Strict.Doubt("undecided", "key 1 is too long") }
	giveUp := func(e *Evidence) { e.checked.Strict.GiveUp("it is too long") }
	unknown := verdict(checker.Unknown)
	checkRule(t, strictAnomalies, map[string]ruleCase{
		"none":      {evidenceOf("read"), ""},
		"a doubt":   {evidenceOf("read", giveUp), "history valid/unknown"},
		"unnamed":   {evidenceOf("read", verdict(checker.Invalid)), "history valid/invalid"},
		"empty":     {evidenceOf("", unknown), "no-operations valid/unknown"},
		"overruled": {evidenceOf("read", strictly("lost"), unknown), "lost valid/unknown"},
		"an undecided part is no anomaly": {
			evidenceOf("read", doubt, strictly("lost")),
			"undecided valid/unknown, lost valid/invalid",
		},
		"no reason, and no failure": {evidenceOf("read", unknown), "history valid/unknown"},
		"no reason, and a malformed reply": {
			evidenceOf("read timeout, read timeout, read malformed", unknown),
			"history valid/unknown #2",
		},
		"no reason, and a frequent error": {
			evidenceOf("crash, crash, crash, read timeout, read missing, read missing", unknown),
			"history valid/unknown #4",
		},
	})
}

// The final reads of a starved cluster may come before it has converged.
func TestOnlyLateAnomaliesRestOnTiming(t *testing.T) {
	t.Parallel()
	for names, want := range map[[2]string]timing{
		{sets.Lost, checker.SilentNode}:     endInTime,
		{counters.Lost, counters.Disagree}:  endInTime,
		{sets.Lost, sets.Forgotten}:         anySpeed,
		{counters.Twice, counters.Disagree}: anySpeed,
	} {
		for _, c := range strictAnomalies(evidenceOf("read", strictly(names[:]...))) {
			if c.timing != want {
				t.Errorf("%s: %+v", names, c)
			}
		}
	}
}

func TestUnknownVerdictSaysWhatTheCheckerLacked(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{
		"read, read timeout, read malformed": "the official checker cannot decide from the 1 of 3",
		"read":                               "from 1 operation, although none failed",
	} {
		e := evidenceOf(script)
		e.checked.Official.Verdict = checker.Unknown
		if got := officialAnomalies(e); len(got) != 1 || !strings.Contains(got[0].Text, want) {
			t.Errorf("%s: got %+v, want %q", script, got, want)
		}
	}
}

func TestNoSuccess(t *testing.T) {
	failed := "write, read missing," + often("read unavailable")
	const breach = "no-success invalid/invalid #2"
	const chance = "no-success invalid/unknown #1"
	settles := func(e *Evidence) { e.Test.Load.Settle = time.Second }
	acceptsEmpty := func(e *Evidence) { e.Test.Rules.AcceptsEmpty = true }
	checkRule(t, noSuccess, map[string]ruleCase{
		"each succeeds once":   {evidenceOf("write, read timeout, read, crash"), ""},
		"one never does":       {evidenceOf(failed, acceptsEmpty), breach},
		"the first by name":    {evidenceOf("write timeout, crash, read timeout"), breach},
		"empty":                {evidenceOf(""), "no-operations unknown/unknown"},
		"empty for Maelstrom":  {evidenceOf("", acceptsEmpty), ""},
		"a scenario":           {evidenceOf(failed, withScenario), ""},
		"safety only":          {evidenceOf(failed, safetyOnly), ""},
		"a mild line":          {evidenceOf(failed, mildLine), breach},
		"a rejected line":      {evidenceOf(failed, rejectedLine), ""},
		"the same with quirks": {evidenceOf(failed, rejectedLine, quirks), breach},
		"aborted":              {evidenceOf(failed, aborted), ""},
		"its reply is wrong":   {evidenceOf("write, read malformed"), ""},
		"another one is wrong": {evidenceOf(failed+"write malformed", mildLine), breach},
		"no cas matches":       {evidenceOf("write," + often("cas mismatch")), chance},
		"only at the end": {
			evidenceOf("read timeout, read final"), "no-success invalid/invalid #0",
		},
		"which Maelstrom counts":    {evidenceOf("read timeout, read final", quirks), ""},
		"as it does after settling": {evidenceOf("read timeout, read final", settles), ""},
		"whatever the faults": {
			evidenceOf("write, cas mismatch, write timeout", isolated), chance,
		},
		"a few fail":        {evidenceOf("write, read unavailable"), chance},
		"a missing handler": {evidenceOf("write, write, read unsupported"), breach},
		"the faults say more": {
			evidenceOf("write, write, read unavailable", isolated), breach,
		},
		"chance hides nothing": {
			evidenceOf("read, cas missing," + often("write timeout")), breach,
		},
		"both succeed": {evidenceOf("write, write malformed"), ""},
	})
}

func TestLowAvailability(t *testing.T) {
	countsFinals := func(e *Evidence) { e.Test.Rules.CountsFinals = true }
	const both, official = "availability invalid/invalid", "availability invalid/valid"
	nineOfTen := "read timeout" + strings.Repeat(",read", 9)
	oneOfTen := "read" + strings.Repeat(",read timeout", 9)
	checkRule(t, lowAvailability, map[string]ruleCase{
		"enough":       {evidenceOf("read, read timeout", leastOK(0.5)), ""},
		"too few":      {evidenceOf("read, read timeout", leastOK(0.6)), both + " #1"},
		"no operation": {evidenceOf("", leastOK(1)), ""},
		"safety only":  {evidenceOf("read timeout", leastOK(1), safetyOnly), ""},
		"a final one":  {evidenceOf("read, read timeout final", leastOK(1)), ""},
		"which counts": {
			evidenceOf("read timeout final", leastOK(1), countsFinals),
			both + " #0",
		},
		"a planned crash": {evidenceOf("read, crash", leastOK(1)), official},
		// Maelstrom compares a fraction of single precision with a limit of double precision.
		"rounded down": {evidenceOf(nineOfTen, leastOK(0.9)), official + " #0"},
		"rounded up":   {evidenceOf(oneOfTen, leastOK(0.1+1e-9)), "availability valid/invalid #1"},
	})
}

func TestOnlyFailuresOfSlownessExcuseLowAvailability(t *testing.T) {
	for failure, want := range map[string]timing{
		"cas mismatch":    anySpeed,
		"cas unsupported": anySpeed,
		"cas missing":     loadInTime, // a write may have timed out
		"write mismatch":  loadInTime, // the node has lost a race at a service
		"cas timeout":     loadInTime,
	} {
		e := evidenceOf("read, read, read timeout, "+failure, leastOK(0.8))
		if got := lowAvailability(e)[0].timing; got != want {
			t.Errorf("%s: %d", failure, got)
		}
	}
}

func TestMuteNode(t *testing.T) {
	const violation = "protocol valid/invalid #1"
	otherStartsToo := func(e *Evidence) { e.History.Ops[0].Invoked.Time = time.Second }
	checkRule(t, muteNode, map[string]ruleCase{
		"it answers":     {evidenceOf("read timeout, read timeout, read"), ""},
		"it does not":    {evidenceOf(silent, otherStartsToo), violation},
		"it did at once": {evidenceOf("read," + silent), "protocol valid/invalid #2"},
		"cut off":        {evidenceOf(silent, isolated), ""},
		"a scenario":     {evidenceOf(silent, withScenario), ""},
		"safety only":    {evidenceOf(silent, safetyOnly), ""},
		"no idle time":   {evidenceOf(silent, saturated), "mute-node valid/unknown #1"},
		"starved": {
			evidenceOf(silent, starved(Loading)),
			"mute-node valid/invalid #1",
		},
	})
}

func TestLongOutage(t *testing.T) {
	limit := func(d time.Duration) edit { return func(e *Evidence) { e.Test.Rules.MaxOutage = d } }
	const script = "write, write unavailable, write timeout, write"
	checkRule(t, longOutage, map[string]ruleCase{
		"no limit":    {evidenceOf(script), ""},
		"within it":   {evidenceOf(script, limit(3*time.Second+1)), ""},
		"as long":     {evidenceOf(script, limit(3*time.Second)), "max-outage valid/invalid #1"},
		"no majority": {evidenceOf(script, limit(time.Second), isolated), ""},
		"slow writes": {evidenceOf("write", limit(time.Second)), "max-outage valid/invalid"},
	})
}

func TestLongOutageNamesWhatItCan(t *testing.T) {
	limit := func(e *Evidence) { e.Test.Rules.MaxOutage = time.Second }
	const plain = "a connected majority served no write for 1000 ms between 0.0 s and 1.0 s, and " +
		"--max-outage is 1s."
	if got := longOutage(evidenceOf("write", limit))[0].Text; got != plain {
		t.Error(got)
	}
	faulty := func(e *Evidence) { e.Facts.Phases[0].Kind = "loss" }
	got := longOutage(evidenceOf("write timeout", limit, faulty))[0].Text
	if !strings.Contains(got, "The last fault before that") || !strings.Contains(got, "1 write") {
		t.Error(got)
	}
}

func TestOutage(t *testing.T) {
	running := func(e *Evidence) { e.Test.Nodes.Cluster = []*transport.Remote{{}} }
	checkRule(t, outage, map[string]ruleCase{
		"it serves":     {evidenceOf("read", running), ""},
		"it does not":   {evidenceOf(silent, running), "outage valid/invalid"},
		"its own nodes": {evidenceOf(silent), ""},
	})
}

func TestUnservedFinals(t *testing.T) {
	const script = "read timeout, read missing final, read unavailable final"
	checkRule(t, unservedFinals, map[string]ruleCase{
		"none":   {evidenceOf(script), ""},
		"served": {evidenceOf(script, finals(2, 2)), ""},
		"not":    {evidenceOf(script, finals(1, 2)), "final-operations valid/invalid #2"},
	})
}

func TestViolations(t *testing.T) {
	const plain = "protocol valid/invalid"
	const blocking = plain + " blocking"
	toClient := printed(`{"dest":"c1"}`, false)
	const final = "read, read malformed final"
	checkRule(t, violations, map[string]ruleCase{
		"none":                   {evidenceOf("read null-list"), ""},
		"one of each rule":       {evidenceOf("read", mildLine, mildLine), plain},
		"a rejected line":        {evidenceOf("read", rejectedLine), blocking},
		"to a node":              {evidenceOf("read", printed(`{"dest":"n1"}`, false)), blocking},
		"to a client":            {evidenceOf("read, crash, read stopped", toClient), plain},
		"that lacks a reply":     {evidenceOf("read timeout", toClient), blocking},
		"whose node is silenced": {evidenceOf("read", toClient, quirks), blocking},
		"a null for an object":   {evidenceOf("read missing null-object"), plain + " #0"},
		"no reply is right":      {evidenceOf("write, read malformed"), plain + " #1 blocking"},
		"another reply is right": {evidenceOf("read, read malformed"), plain + " #1"},
		"a final reply is wrong": {
			evidenceOf(final, officially(sets.Lost)),
			plain + " #1 blocking",
		},
		"beside a safety anomaly": {evidenceOf(final, officially(sets.Forgotten)), plain + " #1"},
		"a final reply has another fault": {
			evidenceOf("read, read malformed, read garbled final"),
			plain + " #1, " + plain + " #2 blocking",
		},
	})
}

func TestChangedCourse(t *testing.T) {
	const changed = "changed-course unknown/valid"
	checkRule(t, changedCourse, map[string]ruleCase{
		"a mild line":     {evidenceOf("read", mildLine), ""},
		"a rejected line": {evidenceOf("read", rejectedLine), changed},
		"aborted":         {evidenceOf("read", aborted), changed},
		"with quirks":     {evidenceOf("read", aborted, quirks), ""},
	})
}

func TestNoScenarioReached(t *testing.T) {
	reached := func(all ...bool) edit {
		return func(e *Evidence) {
			for _, is := range all {
				e.Scenarios = append(e.Scenarios, result.Scenario{Reached: is})
			}
		}
	}
	checkRule(t, noScenarioReached, map[string]ruleCase{
		"it has none": {evidenceOf("read"), ""},
		"one":         {evidenceOf("read", reached(false, true)), ""},
		"none":        {evidenceOf("read", reached(false)), "scenario unknown/unknown"},
	})
}

func TestMissedFault(t *testing.T) {
	missed := func(e *Evidence) { // during the second operation
		e.Missed = []MissedFault{{Node: "n0", Since: time.Second / 2, Until: 5 * time.Second / 2}}
	}
	checkRule(t, missedFault, map[string]ruleCase{
		"it serves": {
			evidenceOf("read, read, read", missed),
			"missed-fault unknown/unknown",
		},
		"it does not":      {evidenceOf("read, read timeout, read", missed), ""},
		"another one does": {evidenceOf("read, read n1, read", missed), ""},
	})
}

func TestLeniencies(t *testing.T) {
	lateReply := func(e *Evidence) { e.AllMessages.LateReplies = 1 }
	reusable := func(e *Evidence) { e.Test.Load.Reusable = true }
	ends := func(e *Evidence) { e.Test.Load.Ends = true }
	lww := func(e *Evidence) {
		e.AllMessages.Services = map[string]network.Uses{"lww-kv": {Requests: 1}}
	}
	const retried = "read timeout final, read final"
	checkRule(t, leniencies, map[string]ruleCase{
		"none":               {evidenceOf("read timeout," + retried), ""},
		"a held message":     {evidenceOf("read", held), "held-message unknown/valid"},
		"with quirks":        {evidenceOf("read", held, quirks), ""},
		"a late reply":       {evidenceOf("read timeout", lateReply), "late-reply unknown/valid"},
		"to an open client":  {evidenceOf("read timeout", lateReply, reusable), ""},
		"without a timeout":  {evidenceOf("read", lateReply), ""},
		"a retry":            {evidenceOf(retried, ends), "retried-final unknown/valid"},
		"that fails too":     {evidenceOf("read timeout final, read timeout final", ends), ""},
		"at another node":    {evidenceOf("read timeout final, read final n1", ends), ""},
		"replicas of lww-kv": {evidenceOf("read", lww), "merged-replicas unknown/valid"},
	})
}

func TestNoSuccessQuotesTheMostFrequentError(t *testing.T) {
	t.Parallel()
	ops := evidenceOf("read, read, read, read, read").History.Ops
	for i, text := range []string{"starting", "starting", "no table 1", "no table 2", "no table 3"} {
		ops[i].Outcome, ops[i].Code, ops[i].Text = history.Fail, history.NotSupported, text
	}
	got := neverSucceeds(ops, ops).Text
	if !strings.Contains(got, "3 with this error") || !strings.HasSuffix(got, "no table 1") {
		t.Error(got)
	}
}

func TestSharedAnomaliesComeFirst(t *testing.T) {
	t.Parallel()
	var official, strict checker.Reading
	addAnomalies(&official, []string{counters.WrongSum})
	addAnomalies(&strict, []string{counters.Lost, counters.WrongSum})
	sharedFirst(strict.Anomalies, official)
	if strict.Anomalies[0].Name != counters.WrongSum {
		t.Errorf("got %v", strict.Kinds())
	}
}

func TestCanceledCheckStartsNoChecker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		var absent workload.Workload // a call would panic
		if _, err := Check(ctx, absent, nil); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
	})
}
