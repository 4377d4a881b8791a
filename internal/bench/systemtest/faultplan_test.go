package systemtest

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/store"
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

// echoFlags are those of a light test on five nodes. Later flags override them.
const echoFlags = "-w echo --rate 5 --seed 7 "

// typePlan runs maelraft test with a plan, and returns its stored result and its output.
func typePlan(t *testing.T, flags, plan string, nodes process.Launcher) (Result, string) {
	t.Helper()
	return mustType(t, echoFlags+flags+" --nemesis-plan "+writePlan(t, plan), nodes)
}

func planOptions(t *testing.T, seconds float64, plan string) Request {
	o := toyOptions(t, seconds)
	o.Workload, o.NodeCount, o.Rate, o.WatchLeader = "echo", 5, 5, options.WatchAuto
	o.NemesisPlan = writePlan(t, plan)
	return o
}

// pingers echo, and ping their peers. The one with the given name claims to lead.
func pingers(leader string, period time.Duration) process.Launcher {
	return launchSketch(func(n *sketch) {
		echoAtOnce(n)
		n.on["ping"] = func(letter) {}
		n.on["status"] = func(m letter) {
			role := map[bool]string{true: "leader", false: "follower"}[n.id == leader]
			n.ok(m, fields{"role": role, "term": 1})
		}
		n.every(period, func() { n.tellPeers("ping", fields{}) })
	})
}

type ping network.JournalRecord

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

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
	r, text := typePlan(t, "--time-limit 17", examplePlan, pingers("n4", 23*time.Millisecond))
	wantInAnswer(t, text, "Withstood 7 faults", filepath.Join(r.Store, store.FaultsFile))
	if stored := readFile(t, r.Store, store.FaultsFile); stored != examplePlan {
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
		var e *judge.Evidence
		mustRun(t, "", planOptions(t, 2, fmt.Sprint("0 end ", fault, " ", 100*want, "%")),
			using(pingers("", 40*time.Millisecond)), keeping(&e))
		s := e.AllMessages
		got := float64(s.Duplicated+s.Reordered) / float64(s.Servers.Sent)
		if math.Abs(got-want) > 0.06 {
			t.Errorf("%s affects %.2f of the messages", fault, got)
		}
	}
}

func TestResultNamesTheNodeHitWithoutALeader(t *testing.T) {
	t.Parallel()
	const flags = "--time-limit 2"
	r, text := typePlan(t, flags, "0 1 partition leader", pingers("n1", time.Second))
	if r.Faults.Guesses != nil || !strings.Contains(text, "cut n1 (the leader) off") {
		t.Error(text)
	}
	r, text = typePlan(t, flags, "0 1 partition follower", pingers("", time.Second))
	_, after, _ := strings.Cut(text, "line 1: cut ")
	want := "No leader was known at 0 s, so line 1 of the plan hit " + after[:2] + " as a follower."
	wantInAnswer(t, text, "VALID\n", want)
	if r.Verdict = checker.Invalid; !slices.Contains(r.Answer().Notes, want) {
		t.Errorf("a failure has only %q", r.Answer().Notes)
	}
}

func TestStoredFaultStaysAimedAtTheLeader(t *testing.T) {
	t.Parallel()
	const drawn = "--nemesis leader-cut,kill,pause --nemesis-interval 0.5"
	root := typeTest(t, echoFlags+drawn, pingers("n1", time.Second)).store
	// The next test replaces the link.
	plan := filepath.Join(root, store.LatestLink, store.FaultsFile)
	r, text := mustType(t, echoFlags+"--store "+root+" --nemesis-plan "+plan,
		pingers("n3", time.Second))
	stored := strings.Join(strings.Fields(readFile(t, r.Store, store.FaultsFile)), " ")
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
	for _, fault := range []string{
		"loss 99%", "slow n1 3s", "loss n1 99%", "slow n1 | others 3s",
	} {
		const flags = "-w lin-kv --node-count 3 --rate 20 --time-limit 12"
		if r, text := typePlan(t, flags, "2 end "+fault, launchToy("")); r.Verdict != checker.Valid {
			t.Errorf("%s:\n%s", fault, text)
		}
	}
}

func TestFinalReadsWaitForDelayedMessages(t *testing.T) {
	t.Parallel()
	for _, plan := range []string{"0 end slow n1 15s", "0 end slow n0 -> n1 15s"} {
		r, text := typePlan(t, "-w broadcast --node-count 2 --time-limit 2", plan,
			launchSketch(broadcastReplica(backingOff(time.Minute))))
		if r.Verdict != checker.Valid || r.Finals.Seconds < 25 {
			t.Error(text)
		}
	}
}

func TestFaultsThatStartTogetherCauseOneOutage(t *testing.T) {
	t.Parallel()
	r, _ := typePlan(t, "--time-limit 3", "1 2 partition leader\n1 2 loss\n1 2 kill follower",
		pingers("n1", time.Second))
	if r.Figures.Outages.LeaderLost != 1 {
		t.Errorf("%+v", r.Figures.Outages)
	}
}

// The status replies take a while, and the line has to wait for them.
func TestNoRequestPrecedesALineThatStartsAtZero(t *testing.T) {
	t.Parallel()
	slowStatus := launchSketch(func(n *sketch) {
		n.on["echo"] = func(m letter) { n.ok(m, payloadOf(m)) }
		n.on["status"] = func(m letter) {
			n.after(50*time.Millisecond, func() { n.ok(m, fields{"role": "leader", "term": 1}) })
		}
	})
	r, _ := typePlan(t, "--time-limit 1 --rate 100", "0 end partition leader", slowStatus)
	stored, err := os.ReadFile(filepath.Join(r.Store, store.HistoryFile))
	before, _, found := strings.Cut(string(stored), "start-partition")
	if !found || strings.Contains(before, `"invoke"`) {
		t.Errorf("%v; the history starts with:\n%.1000s", err, before)
	}
}
