package systemtest

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/options/shell"
)

func TestOutputTellsFaultsAndEndsWithTheAnswer(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 2).With(Flags{Rate: 100})
	o.Nemesis, o.NemesisInterval, o.WatchLeader = faults.LeaderCut, 0.7, options.WatchOn
	o.Added.Program = shell.ProgramOf("bin/maelraft")
	r, text, err := run(t, "none", o)
	want := regexp.MustCompile(`(?s) s  cut n\d \(the leader\) off.* s  healed` +
		`.*\nResult: VALID\n  Withstood 1 fault \(leader-cut\) and \d+ dropped messages\.` +
		`\n  [^\n]*Writes stopped for up to \d+ ms\.` +
		`\n  Served \d+ of \d+ requests\. [^\n]*` +
		`\nReport: \S+\nRepeat: bin/maelraft test [^\n]*--seed 7[^\n]*\nEverything`)
	if err != nil || !want.MatchString(text) {
		t.Errorf("%v\n%s", err, text)
	}
	longest := fmt.Sprintf("%.0f ms", r.Figures.LongestOutage.MS())
	wantInAnswer(t, text, "up to "+longest)
	if !strings.Contains(text, "at a connected majority: "+longest) {
		t.Errorf("the details have another time than %s", longest)
	}
}

// The time of the poll that finds a new leader would contradict the time of the failover.
func TestNewLeaderIsToldWithoutATime(t *testing.T) {
	t.Parallel()
	takeTurns := func(n *sketch) {
		echoAtOnce(n)
		term := 1
		n.after(time.Second, func() { term++ })
		n.on["status"] = func(m letter) {
			role := "follower"
			if n.id == fmt.Sprint("n", term) {
				role = "leader"
			}
			n.ok(m, fields{"role": role, "term": term})
		}
	}
	o := toyOptions(t, 2).With(Flags{Workload: "echo", WatchLeader: options.WatchOn})
	_, text := mustRun(t, "take turns", o, using(launchSketch(takeTurns)))
	told := regexp.MustCompile(`.*the new leader.*`).FindAllString(text, -1)
	if len(told) != 1 || strings.TrimSpace(told[0]) != "n2 is the new leader, in term 2" {
		t.Errorf("%q", told)
	}
	wantInAnswer(t, text, "Elected 1 new leader.")
}
