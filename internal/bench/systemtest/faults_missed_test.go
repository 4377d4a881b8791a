package systemtest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/store"
	"maelraft/internal/testkit/short"
)

// electing returns nodes that echo. From a time on, n1 says in its status that it leads.
func electing(after time.Duration) process.Launcher {
	return launchSketch(func(n *sketch) {
		born := time.Now()
		echoAtOnce(n)
		n.on["status"] = func(m letter) {
			leads := n.id == "n1" && time.Since(born) >= after
			role := map[bool]string{true: "leader", false: "follower"}[leads]
			n.ok(m, fields{"role": role, "term": 1})
		}
	})
}

func TestFaultWaitsForTheLeaderThatItNames(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		plan    string // "" stands for leader-cut, which is due at 2 s
		elected float64
		happens bool
	}{
		{"0 2 partition leader", 0.5, true},
		{"0 2 partition leader", 1.5, false}, // less than half of the fault would be left
		{"0 0 kill leader", 1.5, true},
		{"0 end kill leader", 3, false},
		{"", 2.5, true},
		{"", 3.5, false},
	} {
		o := planOptions(t, 4, c.plan)
		if c.plan == "" {
			o.NemesisPlan, o.Nemesis = "", faults.LeaderCut
		}
		r, starts := phasesOf(t, o, electing(seconds(c.elected)))
		if !c.happens {
			wantMissed(t, r, "no leader was known")
			if len(starts) > 0 {
				t.Errorf("%+v: %s", c, starts[0].Event())
			}
			continue
		}
		if r.Verdict != checker.Valid || len(starts) != 1 || starts[0].Leader != "n1" ||
			starts[0].At > seconds(c.elected+0.2) {
			t.Errorf("%+v: %s, %q, %+v", c, r.Verdict, r.Reasons, starts)
		}
	}
}

func wantMissed(t *testing.T, r Result, reason string) {
	t.Helper()
	if r.Verdict != checker.Unknown || !strings.Contains(fmt.Sprint(r.Reasons), reason) {
		t.Errorf("%s, %q; want unknown, %q", r.Verdict, r.Reasons, reason)
	}
}

func TestMissedFaultIsUnknownByTheStrictRules(t *testing.T) {
	t.Parallel()
	for reason, flags := range map[string]Flags{
		"kill,loss did not happen, because the load": {Nemesis: "kill,loss", NemesisInterval: 1000},
		"partition did not happen, because no link":  {Nemesis: "partition", NodeCount: 1},
		"bridge did not happen, because no link":     {Nemesis: "bridge,slow", NodeCount: 2},
		"leader-cut did not happen, because no leader": {
			Nemesis: "leader-cut", NemesisInterval: 0.3,
		},
	} {
		o := toyOptions(t, 2).With(Flags{Workload: "echo", Rate: 5}).With(flags)
		r, _ := mustRun(t, "", o, using(electing(time.Hour)))
		wantMissed(t, r, reason)
		o.MaelstromQuirks = true
		r, _ = mustRun(t, "", o, using(electing(time.Hour)))
		if r.Verdict != checker.Valid || r.Strict != checker.Valid {
			t.Errorf("%s: with quirks %s, and strictly %s", reason, r.Verdict, r.Strict)
		}
	}
}

// Without --nemesis-interval, each kind of fault happens, and the stored command repeats them all.
func TestDefaultIntervalGivesEachFault(t *testing.T) {
	t.Parallel()
	kinds := []string{"one-way", "bridge", "kill", "pause", "loss", "slow", "reorder"}
	for seed := range short.Runs[uint64](6) {
		r := rand.New(rand.NewPCG(seed, 0))
		r.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
		cut := []string{faults.Partition, faults.LeaderCut}[r.IntN(2)]
		o := toyOptions(t, []float64{1, 3, 20}[r.IntN(3)]).With(Flags{
			Workload: "echo", Rate: 20, Concurrency: "20n", WatchLeader: options.WatchAuto,
			Seed: seed + 1, NodeCount: 3 + r.IntN(3),
			Nemesis: cut + "," + strings.Join(kinds[:2], ","),
		})
		first, text := mustRun(t, "", o, using(electing(0)))
		if first.Verdict != checker.Valid {
			t.Fatal(text)
		}
		_, repeat, _ := strings.Cut(first.Command, " test ")
		again, _ := mustType(t, repeat, electing(0))
		if a, b := storedFaults(t, first), storedFaults(t, again); a != b {
			t.Errorf("%s has the faults\n%s\nand then\n%s", repeat, a, b)
		}
	}
}

func storedFaults(t *testing.T, r Result) string {
	_, lines, _ := strings.Cut(readFile(t, r.Store, store.FaultsFile), "# from")
	return lines
}

func TestTypedIntervalIsKeptAndRepeated(t *testing.T) {
	t.Parallel()
	o := Request{Flags: options.Default()}.With(Flags{Nemesis: "kill", TimeLimit: 3})
	typed := []string{"--nemesis-interval"}
	quirks, challenge := o.With(Flags{MaelstromQuirks: true}), o
	challenge.Added = o.OfChallenge("3c", typed, o.Flags)
	for name, c := range map[string]struct {
		Request
		interval float64
		isNamed  bool
	}{
		"default":   {o.WithDefaults(nil), 1.5, false},
		"typed":     {o.WithDefaults(typed), 10, true},
		"challenge": {challenge, 10, true},
		"quirks":    {quirks, 10, false},
	} {
		f := c.Preview().Faults
		isFitted, isNamed := f.First != faults.Window{}, strings.Contains(c.Command(), typed[0])
		isRight := f.Interval == seconds(c.interval) && isFitted == (c.interval < 10)
		if !isRight || isNamed != c.isNamed {
			t.Errorf("%s: %v, %+v, %s", name, f.Interval, f.First, c.Command())
		}
	}
}

// A student with long timeouts raises the interval, and cannot raise the length of the test.
func TestCourseHasItsFaultsWithAnyInterval(t *testing.T) {
	t.Parallel()
	o := drawnOptions(t, "loss,kill")
	o.NemesisInterval, o.Added.Challenge = 1000, "raft-persistence"
	if r, starts := phasesOf(t, o, electing(0)); r.Verdict != checker.Valid || len(starts) != 2 {
		t.Errorf("%s, %q, after %d faults", r.Verdict, r.Reasons, len(starts))
	}
}
