package workbench

import (
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/process"
)

const examplePlan = `# from  until  fault      what
3s      6s     partition  leader
7s      9s     partition  n0 n1 | n2 n3 n4
9s      11s    one-way    n0 -> n1 n2
4s      8s     kill       n2
12s     13.5s  pause      follower
14s     16s    slow       n3 200ms
0s      end    loss       5%
`

func planOptions(t *testing.T, seconds float64, plan string) Options {
	o := toyOptions(t, seconds)
	o.Workload, o.NodeCount, o.Rate, o.WatchLeader = "echo", 5, 5, watchAuto
	o.NemesisPlan = filepath.Join(t.TempDir(), "plan.txt")
	if err := os.WriteFile(o.NemesisPlan, []byte(plan), 0o644); err != nil {
		t.Fatal(err)
	}
	return o
}

// pingers echo, and ping their peers. The one with the given name claims to lead.
func pingers(leader string, period time.Duration) process.Launcher {
	return launchSketch(func(n *sketch) {
		n.on["echo"] = func(m letter) { n.ok(m, fields{"echo": m.body.Get("echo").Value()}) }
		n.on["ping"] = func(letter) {}
		n.on["status"] = func(m letter) {
			role := map[bool]string{true: "leader", false: "follower"}[n.id == leader]
			n.ok(m, fields{"role": role, "term": 1})
		}
		n.every(period, func() { n.tellPeers("ping", fields{}) })
	})
}

type ping network.JournalRecord

func (m ping) in(from, to float64) bool { return seconds(from) <= m.Sent && m.Sent < seconds(to) }
func (m ping) has(node string) bool     { return m.Src == node || m.Dest == node }

// isCutInExample assumes that n4 leads.
func (m ping) isCutInExample() bool {
	return m.in(3, 6) && m.has("n4") || m.in(7, 9) && (m.Src < "n2") != (m.Dest < "n2") ||
		m.in(9, 11) && m.Src == "n0" && m.Dest < "n3"
}

func pingsOf(t *testing.T, r Result) (pings []ping) {
	journal := strings.NewReader(readFile(t, r.Store, network.MessagesFile))
	if _, err := network.ReadJournal(journal, func(m network.JournalRecord) {
		if m.Type == "ping" {
			pings = append(pings, ping(m))
		}
	}); err != nil {
		t.Fatal(err)
	}
	return pings
}

func TestEachLineActsOnlyInItsInterval(t *testing.T) {
	t.Parallel()
	r, text := mustRun(t, "", planOptions(t, 17, examplePlan),
		using(pingers("n4", 23*time.Millisecond)))
	wantInAnswer(t, text, "Withstood 7 faults", filepath.Join(r.Store, faultsFile))
	if stored := readFile(t, r.Store, faultsFile); stored != examplePlan {
		t.Error(stored)
	}
	exposed, lost, awake := 0.0, 0.0, map[string]bool{}
	for _, m := range pingsOf(t, r) {
		if m.in(4, 8) && m.has("n2") {
			if m.Src == "n2" || m.Fate != network.FateLost {
				t.Fatalf("n2 is down: %+v", m)
			}
			continue
		}
		if m.in(12.1, 13.5) {
			awake[m.Src] = true
		}
		if exposed++; m.Fate == network.FateLost {
			lost++
			continue
		}
		slow := m.End-m.Sent >= 200*time.Millisecond && !m.in(12, 13.5)
		if m.isCutInExample() != (m.Fate == network.FateDropped) ||
			slow != (m.in(14, 16) && m.has("n3")) {
			t.Fatalf("%+v", m)
		}
	}
	if exposed < 10_000 || math.Abs(lost/exposed-0.05) > 0.01 {
		t.Errorf("%g of %g messages are lost", lost, exposed)
	}
	if len(awake) != 4 || !awake["n4"] {
		t.Errorf("during the pause of a follower, the senders are %v", awake)
	}
}

func TestPlannedSharesOfDuplicatesAndReordering(t *testing.T) {
	t.Parallel()
	for fault, want := range map[string]float64{"duplicate": 0.6, "reorder": 0.9} {
		var b *bench
		mustRun(t, "", planOptions(t, 2, fmt.Sprint("0 end ", fault, " ", 100*want, "%")),
			using(pingers("", 40*time.Millisecond)), func(running *bench) { b = running })
		s := b.allMessages
		got := float64(s.Duplicated+s.Reordered) / float64(s.Servers.Sent)
		if math.Abs(got-want) > 0.06 {
			t.Errorf("%s affects %.2f of the messages", fault, got)
		}
	}
}

func TestResultNamesTheNodeHitInsteadOfTheLeader(t *testing.T) {
	t.Parallel()
	o := planOptions(t, 2, "0 1 partition leader")
	if r, text := mustRun(t, "", o, using(pingers("n1", time.Second))); r.Faults.Guesses != nil ||
		!strings.Contains(text, "cut n1 (the leader) off") {
		t.Error(text)
	}
	r, text := mustRun(t, "", o, using(pingers("", time.Second)))
	_, after, _ := strings.Cut(text, "line 1: cut ")
	want := "No leader was known at 0 s, so line 1 of the plan hit " + after[:2] + " as the leader."
	wantInAnswer(t, text, want)
	if r.Verdict = checker.Invalid; !slices.Contains(r.answer().Notes, want) {
		t.Errorf("a failure has only %q", r.answer().Notes)
	}
}

func TestStoredFaultStaysAimedAtTheLeader(t *testing.T) {
	t.Parallel()
	o := planOptions(t, 20, "")
	o.NemesisPlan, o.Nemesis, o.NemesisInterval = "", "leader-cut,kill,pause", 0.5
	mustRun(t, "", o, using(pingers("n1", time.Second)))
	o.Nemesis, o.NemesisPlan = faults.None, filepath.Join(o.Store, latestLink, faultsFile)
	r, text := mustRun(t, "", o, using(pingers("n3", time.Second)))
	stored := strings.Join(strings.Fields(readFile(t, r.Store, faultsFile)), " ")
	for _, fault := range []string{"partition", "kill", "pause"} {
		if !strings.Contains(stored, fault+" leader # n1") {
			t.Errorf("no %s is aimed at the leader: %s", fault, stored)
		}
	}
	if !strings.Contains(text, "cut n3 (the leader) off") {
		t.Error(text)
	}
}

// A node that needs a peer for each reply is correct, although it is silent under these faults.
func TestSevereFaultsExcuseSilence(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"loss 99%", "slow n1 3s"} {
		o := planOptions(t, 12, "2 end "+fault)
		o.Workload, o.NodeCount, o.Rate = linKV, 3, 50
		if r, text := mustRun(t, "", o); r.Verdict != checker.Valid {
			t.Errorf("%s:\n%s", fault, text)
		}
	}
}

func TestPlanThatAllowsNoRequestHasNoVerdict(t *testing.T) {
	t.Parallel()
	o := planOptions(t, 3, "0 end kill n0 n1")
	o.Workload, o.NodeCount, o.Rate = linKV, 3, 50
	_, text := mustRun(t, "", o)
	wantInAnswer(t, text, "UNKNOWN", "the plan may have allowed none")
}

func TestPassWithAnEmptyPlanSaysSo(t *testing.T) {
	t.Parallel()
	_, text := mustRun(t, "", planOptions(t, 1, "# 0 1 loss"), using(pingers("", time.Second)))
	wantInAnswer(t, text, "The plan has no fault.")
}

func TestFinalReadsWaitForDelayedMessages(t *testing.T) {
	t.Parallel()
	o := planOptions(t, 2, "0 end slow n1 15s")
	o.Workload, o.NodeCount = "broadcast", 2
	nodes := launchSketch(broadcastReplica(backingOff(time.Minute)))
	if r, text := mustRun(t, "", o, using(nodes)); r.Verdict != checker.Valid ||
		r.Finals.Seconds < 25 {
		t.Error(text)
	}
}

func TestFaultsThatStartTogetherCauseOneOutage(t *testing.T) {
	t.Parallel()
	o := planOptions(t, 3, "1 2 partition leader\n1 2 loss\n1 2 kill follower")
	r, _ := mustRun(t, "", o, using(pingers("n1", time.Second)))
	if r.Figures.Outages.LeaderLost != 1 {
		t.Errorf("%+v", r.Figures.Outages)
	}
}

func TestWrongPlanIsRefusedBeforeAnyNodeStarts(t *testing.T) {
	t.Parallel()
	cluster := Options{Cluster: (&fakeCluster{}).start(t, 2)}
	for _, c := range []struct {
		plan string
		more TestCommand
		want string
	}{
		{"1 2 kil n0", TestCommand{}, `line 1: unknown fault "kil"`},
		{"\n1 2 kill n5", TestCommand{}, `line 2: unknown node "n5"`},
		{"5 6 loss", TestCommand{}, "raise or omit --time-limit"},
		{"", TestCommand{Challenge: "3c"}, "combined with --challenge"},
		{"", TestCommand{Options: Options{Nemesis: "kill"}}, "combined with --nemesis"},
		{"", TestCommand{Options: Options{Scenario: "all"}}, "combined with --scenario"},
		{"", TestCommand{Options: Options{NemesisPlan: "nowhere"}}, "--nemesis-plan nowhere"},
		{"1 2 kill n1", TestCommand{Options: cluster}, "kill is not available with --cluster"},
		{"1 2 slow n1 1.5ms", TestCommand{Options: cluster}, "whole milliseconds"},
		{"1 2 slow n2\n1 2 slow n0", TestCommand{Options: cluster}, `line 2: unknown node "n0"`},
	} {
		command := c.more
		command.Options = with(planOptions(t, 5, c.plan), c.more.Options)
		command.Bin = ""
		_, err := command.grade(t.Context(), []string{"--time-limit"}, io.Discard)
		code, message := describeExit(withExitCode(err))
		stored, _ := os.ReadDir(command.Store)
		if code != ExitBadArguments || !strings.Contains(message, c.want) || len(stored) > 0 {
			t.Errorf("%q: exit code %d, %s; the store has %v", c.plan, code, message, stored)
		}
	}
}

func TestPlanExtendsTheDefaultTimeLimit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ plan, given, want string }{
		{"1 19.5 loss", "", "--rate 5 --nemesis-plan"},
		{"1 30.5 loss", "", "--time-limit 36 "},
		{"20 end loss", "", "--time-limit 25 "},
		{"1 30 loss", "--time-limit", "--time-limit 20 "},
	} {
		command := TestCommand{Options: planOptions(t, 20, c.plan)}
		err := command.useFaultPlan([]string{c.given})
		if got := commandLine(command.Options); err != nil || !strings.Contains(got, c.want) {
			t.Errorf("%q: %s, %v", c.plan, got, err)
		}
	}
}
