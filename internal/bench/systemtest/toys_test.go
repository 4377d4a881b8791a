package systemtest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/check"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/terminal"
	"maelraft/internal/testkit/short"
)

// TestToys runs nodes with one defect each and expects the right verdict,
// strictly and as Maelstrom judges.
func TestToys(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		defect           string
		strict, official checker.Verdict
		says             string // part of a reason in the strict run
	}{
		{"none", checker.Valid, checker.Valid, ""},
		{"local-read", checker.Invalid, checker.Invalid, "not-linearizable"},
		{"lost-write", checker.Invalid, checker.Invalid, "not-linearizable"},
		{"double-cas", checker.Invalid, checker.Invalid, "not-linearizable"},
		{"definite-lie", checker.Invalid, checker.Invalid, "not-linearizable"},
		{"stale-20", checker.Invalid, checker.Valid, "not-linearizable"},
		{"spurious-22", checker.Invalid, checker.Valid, "not-linearizable"},
		{"null-read", checker.Invalid, checker.Valid, "null as its value"},
		{"double-reply", checker.Invalid, checker.Valid, "a second time"},
		{"garbage", checker.Invalid, checker.Valid, "oops, a debug line"},
		{"unknown-dest", checker.Invalid, checker.Valid, `"n99" is unknown`},
		{"extra-field", checker.Invalid, checker.Invalid, `malformed field "extra"`},
		{"missing-value", checker.Invalid, checker.Valid, "no value"},
		{"mute", checker.Invalid, checker.Invalid, "operation succeeded ("},
		{"spoof", checker.Invalid, checker.Valid, "the node's own id. Maelstrom tolerates this"},
	} {
		for _, quirks := range []bool{false, true} {
			for seed := range toySeeds() {
				t.Run(fmt.Sprintf("%s/quirks=%v/%d", c.defect, quirks, seed), func(t *testing.T) {
					if quirks {
						short.Skip(t, "each defect runs a second time")
					}
					t.Parallel()
					o := toyOptions(t, 1)
					o.MaelstromQuirks, o.Seed = quirks, seed+1
					r, _ := mustRun(t, c.defect, o)
					want := c.strict
					if quirks {
						want = c.official
					}
					if r.Strict != c.strict || r.Verdict != want {
						t.Errorf("verdict %s, strictly %s, want %s, %s", r.Verdict, r.Strict, want,
							c.strict)
					}
					if !quirks && !strings.Contains(strings.Join(r.Reasons, "\n"), c.says) {
						t.Errorf("reasons %q do not say %q", r.Reasons, c.says)
					}
				})
			}
		}
	}
}

var toySeedsFlag = flag.Uint64("toy-seeds", 0,
	"how many seeds each toy runs with; 0 means 3, or 1 with -short")

// toySeeds returns how many seeds each defect is tested with.
func toySeeds() uint64 { return cmp.Or(*toySeedsFlag, short.Runs[uint64](3)) }

func TestClosedStdoutIsInvalid(t *testing.T) {
	t.Parallel()
	r, _, err := runProcesses(t.Context(), t, "close-stdout", toyOptions(t, 600))
	if err != nil || r.Strict != checker.Invalid ||
		!strings.Contains(r.Reasons[0], "closed its stdout") {
		t.Errorf("%v %v %v", r.Strict, r.Reasons, err)
	}
}

func TestCrashes(t *testing.T) {
	t.Parallel()
	for defect, says := range map[string]string{"exit-0": "my last words", "no-init": "I refuse"} {
		t.Run(defect, func(t *testing.T) {
			t.Parallel()
			for _, quirks := range []bool{false, true} {
				o := withPage(toyOptions(t, 600))
				o.MaelstromQuirks = quirks
				r, text, err := run(t, defect, o)
				crash := (*process.CrashError)(nil)
				if !errors.As(err, &crash) || !strings.Contains(err.Error(), says) ||
					!strings.Contains(crash.Last, `"type":`) {
					t.Fatalf("error %v", err)
				}
				if !strings.Contains(text, "\nResult: NO VERDICT\n") {
					t.Error(text)
				}
				if !strings.Contains(readFile(t, r.Store, result.PageFile), says) {
					t.Errorf("the page does not say %q", says)
				}
				if _, err := os.Stat(filepath.Join(r.Store, store.HistoryFile)); err != nil {
					t.Error(err)
				}
			}
		})
	}
}

// TestPartitionedToy combines delays, partitions and status polling.
func TestPartitionedToy(t *testing.T) {
	t.Parallel()
	o := withPage(toyOptions(t, 2))
	o.NodeCount, o.Concurrency, o.Latency, o.LatencyDist = 5, "4n", 5, network.DistExponential
	o.Nemesis, o.NemesisInterval, o.WatchLeader = faults.Partition, 0.4, options.WatchAuto
	r, text, err := run(t, "none", o)
	if err != nil || r.Verdict != checker.Valid {
		t.Fatalf("%v %v %v", r.Verdict, r.Reasons, err)
	}
	f := r.Figures
	if !r.LeaderWatched || f.Outages.LeaderKnown == 0 || f.LatencyAtLeader["read"].Count == 0 ||
		f.LatencyAtFollowers["read"].Count == 0 {
		t.Errorf("leader was not seen: %+v", f.Outages)
	}
	if f.Messages.Dropped == 0 || f.UnknownOutcomes == 0 || f.Servable == f.Operations.Total ||
		f.Servable == 0 {
		t.Errorf("no effect of partitions: %+v", f)
	}
	if f.LatencyAtLeader["read"].P50 > f.LatencyAtFollowers["read"].P50 {
		t.Error("a follower of this toy cannot be faster than its leader")
	}
	if !strings.Contains(text, "separated the leader from the majority") &&
		f.Outages.LeaderLost > 0 {
		t.Error("the report does not mention outages")
	}
	checkStore(t, r)
}

// checkStore verifies the files that a test stored.
func checkStore(t *testing.T, r Result) {
	t.Helper()
	var back struct {
		result.Result
		Options Flags
	}
	decode(t, readFile(t, r.Store, resultfile.Name), &back)
	if back.Figures.Operations.Total != r.Figures.Operations.Total || back.Options.Seed != r.Seed ||
		back.Begun.IsZero() {
		t.Error("results.json does not hold the result")
	}
	checkHistoryFile(t, r)
	checkMessagesFile(t, r)
	checkFilesAgree(t, r)
	checkReportFile(t, r)
	latest, err := filepath.EvalSymlinks(filepath.Join(r.Test.Output.Store, store.LatestLink))
	dir, _ := filepath.EvalSymlinks(r.Store)
	if err != nil || latest != dir {
		t.Errorf("latest is %s, %v", latest, err)
	}
	if _, err := os.Stat(filepath.Join(r.Store, store.LogsDir, "n0.log")); err != nil {
		t.Error(err)
	}
}

func checkHistoryFile(t *testing.T, r Result) {
	t.Helper()
	h, w, err := check.Read(filepath.Join(r.Store, store.HistoryFile))
	if err != nil {
		t.Fatal(err)
	}
	if n := len(judge.InPhase(h.Ops, history.Load)); n != r.Figures.Operations.Total ||
		len(h.Nodes) != len(r.Test.Nodes.Names) {
		t.Errorf("%d of %d operations at %v", n, r.Figures.Operations.Total, h.Nodes)
	}
	if again := w.Check(h); again.Strict.Verdict != r.Checked.Strict.Verdict ||
		again.Official.Verdict != r.Checked.Official.Verdict {
		t.Errorf("the file gets a different verdict: %+v", again)
	}
}

func TestLeaderCut(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 2).With(Flags{Rate: 100})
	o.Nemesis, o.NemesisInterval, o.Quiet, o.WatchLeader = faults.LeaderCut, 0.2, true, "on"
	r, text, err := run(t, "none", o)
	if err != nil || r.Verdict != checker.Valid || text != terminal.LineValid+"\n" {
		t.Fatalf("%v %v %v", r.Verdict, r.Reasons, err)
	}
	if out := r.Figures.Outages; out.Cuts != 5 || out.LeaderKnown != 5 || out.LeaderLost != 5 ||
		out.NodesCutFromLeader != 10 {
		t.Errorf("%+v", out)
	}
}

func TestNodesMayHaveOtherNames(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 0.5).With(Flags{Nodes: []string{"a", "b", "x-1", "z"}, Availability: "0.5"})
	r, text := mustRun(t, "none", o)
	if r.Verdict != checker.Valid {
		t.Error(text)
	}
	readFile(t, r.Store, store.LogsDir+"/x-1.log")
}

// TestEcho runs a workload other than lin-kv end to end.
func TestEcho(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		defect string
		strict checker.Verdict
		says   string
	}{
		{"none", checker.Valid, ""},
		{"mumble", checker.Invalid, "different-echo"},
		{"extra-field", checker.Invalid, `malformed field "extra"`},
		{"mute", checker.Invalid, `did not answer {"type":"echo","echo":`},
		{"shy", checker.Valid, "refused-echo"},
	} {
		for _, quirks := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/quirks=%v", c.defect, quirks), func(t *testing.T) {
				o := toyOptions(t, 1).With(Flags{Workload: "echo", Concurrency: "1n", Rate: 50})
				o.MaelstromQuirks = quirks
				if c.defect != "mute" { // a partition would excuse that, but affects no other echo
					o.Latency, o.Nemesis, o.NemesisInterval = 5, faults.Partition, 0.3
				}
				r, text, err := run(t, c.defect, o)
				if err != nil || r.Strict != c.strict || !strings.Contains(text, c.says) {
					t.Errorf("%s: %v %v %v", c.defect, r.Strict, r.Reasons, err)
				}
				if (r.Official != checker.Valid) != (len(r.Reasons) > 0) {
					t.Errorf("%s: %s, because of %q", c.defect, r.Official, r.Reasons)
				}
				n := r.Figures.Operations
				if c.defect == "none" && (n.OK != n.Total || n.Total < 40) {
					t.Errorf("%+v", n)
				}
			})
		}
	}
}

// Services have the same latency as nodes, and faults do not affect them.
func TestServices(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 3).With(Flags{Rate: 30})
	o.Workload, o.Latency, o.Nemesis, o.NemesisInterval, o.Availability = "unique-ids", 10, "partition,loss", 0.3, "total"
	r, text, err := run(t, "none", o)
	if err != nil || r.Verdict != checker.Valid {
		t.Fatalf("%v %v %v", r.Verdict, r.Reasons, err)
	}
	f := r.Figures
	if used := f.Messages.Services["lin-tso"]; used.Requests != f.Operations.Total ||
		f.Latency["generate"].P50 < 20 ||
		!strings.Contains(text, "service lin-tso") {
		t.Errorf("%+v, %+v", used, f.Latency)
	}
}

// TestRealProcesses runs toy nodes as real processes. A busy machine may slow it down but must not
// fail it.
func TestRealProcesses(t *testing.T) {
	t.Parallel()
	o := withPage(toyOptions(t, 0.3))
	o.Latency, o.WatchLeader = 2, options.WatchAuto
	r, text, err := runProcesses(t.Context(), t, "none", o)
	if err != nil || r.Strict == checker.Invalid || r.Figures.Operations.Total == 0 {
		t.Fatalf("%v %v %v", r.Strict, r.Reasons, err)
	}
	if !strings.Contains(text, "Verdict: ") {
		t.Error("no verdict")
	}
	checkStore(t, r)
}

// An interrupted test gets the verdict unknown, and prints the path of its files.
func TestCancel(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		out := &strings.Builder{}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		r, err := series.Test(onMachine(ctx, launchToy("none")), toyOptions(t, 600), out)
		text := out.String()
		isExplained := strings.Contains(text, " s of load") && strings.Contains(text, r.Store)
		if err != nil || r.Verdict != checker.Unknown || !isExplained {
			t.Error(r.Verdict, err, text)
		}
	})
}

// checkMessagesFile verifies that messages.jsonl has every counted message exactly once, with the
// counted outcome.
func checkMessagesFile(t *testing.T, r Result) {
	t.Helper()
	text := readFile(t, r.Store, network.MessagesFile)
	seen := map[int]bool{}
	received, dropped := 0, 0
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	for _, line := range lines[:len(lines)-1] {
		l := struct {
			ID              *int
			Src, Dest, Type string
			Dropped         *int64 `json:"dropped_ns"`
			Sent            int64  `json:"sent_ns"`
			Received        *int64 `json:"received_ns"`
			Body            json.RawMessage
		}{}
		if err := json.Unmarshal([]byte(line), &l); err != nil || l.ID == nil || seen[*l.ID] ||
			l.Src == "" || l.Dest == "" || l.Type == "" || len(l.Body) == 0 {
			t.Fatalf("%v: %s", err, line)
		}
		seen[*l.ID] = true
		if l.Received != nil {
			received++
			if *l.Received < l.Sent {
				t.Fatalf("received before it was sent: %s", line)
			}
		}
		if l.Dropped != nil {
			dropped++
		}
	}
	net := r.Figures.Messages
	if len(seen) != net.All.Sent || received != net.All.Received || dropped != net.Dropped {
		t.Errorf("%d messages, %d received, %d dropped; counted were %d, %d and %d", len(seen),
			received, dropped, net.All.Sent, net.All.Received, net.Dropped)
	}
	if want := fmt.Sprintf(`{"note":"%d messages"}`, net.All.Sent); lines[len(lines)-1] != want {
		t.Errorf("the last line is %s, not %s", lines[len(lines)-1], want)
	}
}

// checkFilesAgree verifies that each invocation in the history refers to its request in
// messages.jsonl.
func checkFilesAgree(t *testing.T, r Result) {
	t.Helper()
	messages := readFile(t, r.Store, network.MessagesFile)
	asked := map[string]string{} // types of requests, by client and msg_id
	for line := range strings.Lines(messages) {
		var l struct {
			Src, Type string
			Body      struct {
				ID int `json:"msg_id"`
			}
		}
		decode(t, line, &l)
		asked[fmt.Sprint(l.Src, " ", l.Body.ID)] = l.Type
	}
	events := readFile(t, r.Store, store.HistoryFile)
	for line := range strings.Lines(events) {
		var e history.Event
		decode(t, line, &e)
		if begins := e.Type == history.Invocation; begins &&
			asked[fmt.Sprint(e.Client, " ", e.MsgID)] != e.F {
			t.Fatalf("no such message: %s", line)
		}
	}
}

// checkReportFile verifies the report.html of a test.
func checkReportFile(t *testing.T, r Result) {
	t.Helper()
	text := readFile(t, r.Store, result.PageFile)
	_, rest, _ := strings.Cut(text, `<script type="application/json" id="data">`)
	raw, _, _ := strings.Cut(rest, "</script>")
	var d struct {
		Points  struct{ At []float64 }
		Nodes   []string
		Windows []any
		Faults  []any
	}
	decode(t, raw, &d)
	if len(d.Points.At) != r.Figures.Operations.Total || len(d.Nodes) != len(r.Test.Nodes.Names) ||
		len(d.Windows) == 0 {
		t.Errorf("the page shows %d operations at %d nodes and %d windows", len(d.Points.At),
			len(d.Nodes), len(d.Windows))
	}
	want := r.Figures.Outages.Cuts
	if changes := r.Figures.Membership; changes != nil {
		want += changes.Asked
	}
	if len(d.Faults) != want {
		t.Errorf("the page shows %d faults of %d", len(d.Faults), want)
	}
}
