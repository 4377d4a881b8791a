package systemtest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/summary"
)

// heartbeaters echo, and n3 sends the heartbeats of a Raft leader with the given type. If claimant
// is not "", they also answer status, in which that node leads.
func heartbeaters(kind, claimant string) process.Launcher {
	return launchSketch(func(n *sketch) {
		echoAtOnce(n)
		n.on[kind] = func(letter) {}
		n.on["status"] = func(m letter) {
			if claimant != "" {
				role := map[bool]string{true: "leader", false: "follower"}[n.id == claimant]
				n.ok(m, fields{"role": role, "term": 1})
			}
		}
		n.every(900*time.Millisecond, func() {
			if n.id == "n3" {
				n.tellPeers(kind, fields{"term": 1})
			}
		})
	})
}

// phasesOf runs a test, and returns the phases that start a fault.
func phasesOf(t *testing.T, o Request, nodes process.Launcher) (r Result, starts []faults.Phase) {
	t.Helper()
	var e *judge.Evidence
	r, _ = mustRun(t, "", o, using(nodes), keeping(&e))
	for _, p := range e.Facts.Phases {
		if p.StartsFault() {
			starts = append(starts, p)
		}
	}
	return r, starts
}

func TestLeaderIsTakenFromStatusOrMessages(t *testing.T) {
	t.Parallel()
	const usual, cut = "append_entries", "1 2 partition leader"
	for _, c := range []struct{ name, kind, claimant, watch, names, plan, want string }{
		{"no status", usual, "", "auto", "", cut, "n3"},
		{"no reply to status", usual, "", "on", "", cut, "n3"},
		{"no request for status", usual, "n1", "off", "", cut, "n3"},
		{"status has priority", usual, "n1", "on", "", cut, "n1"},
		{"status has no leader", usual, "none", "on", "", cut, ""},
		{"not a Raft", "beat", "", "off", "", cut, ""},
		{"other names", "beat", "", "off", "beat=append_entries", cut, "n3"},
		{"lines that start together", usual, "", "off", "", "1 2 kill leader\n" + cut, "n3 n3"},
		{"killed", usual, "", "off", "", "1 2 kill leader\n1.5 2 slow leader", "n3"},
		{"paused", usual, "", "off", "", "1 2 pause leader\n1.5 2 slow leader", "n3"},
		{"restarted", usual, "", "off", "", "1 1.1 kill leader\n1.5 2 slow leader", "n3"},
		{"heard again", usual, "", "off", "", "1 1.1 kill leader\n2.5 3 slow leader", "n3 n3"},
	} {
		o := planOptions(t, 3, c.plan)
		o.WatchLeader, o.RaftNames = c.watch, c.names
		r, starts := phasesOf(t, o, heartbeaters(c.kind, c.claimant))
		var leaders []string
		for _, p := range starts {
			leaders = append(leaders, p.Leader)
		}
		isMissed := len(starts) <= strings.Count(c.plan, "\n")
		got := strings.Join(leaders, " ")
		if got != c.want || isMissed != strings.Contains(fmt.Sprint(r.Reasons), "no leader") {
			t.Errorf("%s: the leaders are %s, with the reasons %q", c.name, got, r.Reasons)
		}
	}
}

// drawnOptions are those of a test of echo with drawn faults, and without status.
func drawnOptions(t *testing.T, nemesis string) Request {
	o := planOptions(t, 12, "")
	o.NemesisPlan, o.Nemesis, o.NemesisInterval, o.WatchLeader = "", nemesis, 0.3, "off"
	return o
}

func TestDrawnFaultSaysWhenItGuesses(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		nemesis, kind          string
		quirks, aims, hasGuess bool
	}{
		{faults.LeaderCut, "beat", false, false, false},        // it hits no other node
		{faults.LeaderCut, "append_entries", true, true, true}, // before the first heartbeat
		{faults.Pause, "append_entries", false, true, true},    // also just after a pause of n3
		{faults.Pause, "request_vote", false, false, true},
		{faults.Pause, "beat", false, false, false}, // these nodes have no leader to miss
		{faults.Pause, "append_entries", true, false, false},
		{faults.Kill, "append_entries", false, true, false},
		{faults.Partition, "append_entries", false, false, false},
	} {
		o := drawnOptions(t, c.nemesis)
		o.MaelstromQuirks = c.quirks
		r, starts := phasesOf(t, o, heartbeaters(c.kind, ""))
		aims := strings.Contains(fmt.Sprint(starts), "n3 (the leader)")
		notes := strings.Join(summary.Remarks(r.Result), " ")
		hasGuess := strings.Contains(notes, "so a "+c.nemesis+" hit n")
		if aims != c.aims || hasGuess != c.hasGuess {
			t.Errorf("%+v: aimed: %v. %s", c, aims, notes)
		}
	}
}

// Each cut hits the node that has just sent AppendEntries in the highest term, although its
// predecessor is still cut off and sending.
func TestPlanFollowsTheElectionsOfARaft(t *testing.T) {
	t.Parallel()
	o := planOptions(t, 8, "1 3.5 partition leader\n2.5 3.5 kill leader\n5 end partition leader")
	o.Workload, o.WatchLeader, o.DataFlag, o.Rate = options.LinKV, "off", toyData, 20
	o.Latency, o.Concurrency = 2, "4n"
	r, starts := phasesOf(t, o, launchPlainRaft("", 150*time.Millisecond, 1))
	leaders, terms := make([]string, len(starts)), make([]int64, len(starts))
	journal := strings.NewReader(readFile(t, r.Store, network.MessagesFile))
	if _, err := network.ReadJournal(journal, func(m network.JournalRecord) {
		for i, p := range starts {
			term := gjson.Get(m.Body, "term").Int()
			if m.Type == "append_entries" && m.Sent < p.At && term > terms[i] {
				leaders[i], terms[i] = m.Src, term
			}
		}
	}); err != nil {
		t.Fatal(err)
	}
	for i, p := range starts {
		if !strings.Contains(p.Event(), leaders[i]+" (the leader)") {
			t.Errorf("%s, but %s leads", p.Event(), leaders[i])
		}
	}
	if o := r.Figures.Outages; o.LeaderLost != 3 || o.Unended > 0 {
		t.Errorf("%+v", o)
	}
}
