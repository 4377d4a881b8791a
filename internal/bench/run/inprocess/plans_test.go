package inprocess_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/internal/base/cli"
	"maelraft/internal/bench"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/run/inprocess"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/summary"
	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testcluster/memdir"
	"maelraft/internal/testkit/testseed"
)

var (
	planCount   = flag.Uint64("plans", 20, "how many plans TestOwnNodeIsNeverInvalid draws")
	outagePlans = flag.Uint64("outage-plans", 4, "how many plans the tests with --max-outage draw")
)

var workloads = []string{
	"lin-kv", "txn-list-append", "kafka", "broadcast", "txn-rw-register",
	"g-counter", "g-set", "pn-counter", "unique-ids", "echo",
}

// Our node is correct, so a plan can make its test unknown, but never invalid.
func TestOwnNodeIsNeverInvalid(t *testing.T) {
	first := testseed.Get(t)
	for i := range max(short.Runs(*planCount), 4) {
		seed, workload := first+i, workloads[i%uint64(len(workloads))]
		t.Run(fmt.Sprintf("seed %d %s", seed, workload), func(t *testing.T) {
			t.Parallel()
			d := newDraws(seed)
			plan, flags := d.plan(), d.flags()
			r, text := playPlan(t, plan, fmt.Sprintf("-w %s --seed %d %s", workload, seed, flags))
			t.Logf("%s: %s", flags, r.Verdict)
			if r.Verdict == checker.Invalid {
				t.Errorf("the plan:\n%s\n%s", plan, text)
			}
		})
	}
}

// Slow and lossy links must not get our node accused either, not even of an outage.
func TestOwnNodeIsNeverInvalidOnBadLinks(t *testing.T) {
	first := testseed.Get(t)
	for i := range max(short.Runs(*outagePlans), 1) {
		seed := first + i
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			t.Parallel()
			d := newDraws(seed)
			d.nodes, d.seconds = oneOf(d, 3, 5), 12
			plan := d.planOf(d.badLinks)
			r, text := playPlan(t, plan, fmt.Sprintf("--max-outage 5s --latency 10 --seed %d "+
				"--rate 30 --node-count %d --time-limit %d", seed, d.nodes, d.seconds))
			t.Logf("the longest outage lasted %.0f ms", r.Figures.LongestOutage.MS())
			if r.Verdict == checker.Invalid {
				t.Errorf("the plan:\n%s\n%s", plan, text)
			}
		})
	}
}

// Our node fails over well within three seconds, and a low rate must not make that seem longer.
func TestOwnNodeKeepsMaxOutage(t *testing.T) {
	first := testseed.Get(t)
	for i := range max(short.Runs(*outagePlans), 1) {
		for rate, seconds := range map[int]int{1: 300, 30: 12} {
			seed := first + i
			t.Run(fmt.Sprintf("seed %d rate %d", seed, rate), func(t *testing.T) {
				if rate == 1 {
					short.Skip(t, "the cluster runs for five virtual minutes")
				}
				t.Parallel()
				d := newDraws(seed)
				d.nodes, d.seconds = oneOf(d, 3, 5), min(seconds/2, 60)
				// A valid test needs a cas that matches, so many requests follow the last fault.
				plan := strings.ReplaceAll(d.planOf(d.partitionOrKill),
					" end ", fmt.Sprintf(" %ds ", d.seconds))
				r, text := playPlan(t, plan, fmt.Sprintf("--max-outage 3s --latency 10 --seed %d "+
					"--rate %d --node-count %d --time-limit %d", seed, rate, d.nodes, seconds))
				t.Logf("the longest outage lasted %.0f ms", r.Figures.LongestOutage.MS())
				// A plan may name the leader while it allows none.
				isFound := func(c result.Cause) bool {
					return c.Strict != checker.Valid && c.Subject.Name != "missed-fault"
				}
				if slices.ContainsFunc(r.Causes, isFound) {
					t.Errorf("the plan:\n%s\n%s", plan, text)
				}
			})
		}
	}
}

// Raft's rules presume stable storage, so a wiped node breaks none of them.
func TestCheckOfRaftEndsAtAWipe(t *testing.T) {
	t.Parallel()
	r, text := playPlan(t, "1s 1.5s wipe leader", "--raft --node-count 3 --time-limit 3 --seed 1")
	if r.Verdict != checker.Unknown || len(r.Raft.Findings) > 0 ||
		!strings.Contains(r.Raft.Note, "only the first 1.0 s") {
		t.Error(text)
	}
}

// The other nodes have the data, and give it back.
func TestOwnNodeSurvivesAWipedMinority(t *testing.T) {
	first := testseed.Get(t)
	for i := range max(short.Runs(*planCount/2), 1) {
		seed := first + i
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			d := newDraws(seed)
			d.nodes, d.seconds = oneOf(d, 3, 5), 6
			victims := oneOf(d, "leader", "follower")
			if d.nodes == 5 {
				victims += oneOf(d, "", " follower")
			}
			from := 500 + d.IntN(2000)
			plan := fmt.Sprintf("%dms %dms wipe %s", from, from+oneOf(d, 0, 50, 1000), victims)
			flags := fmt.Sprintf("%s --rate 100 --seed %d", d.flags(), seed)
			if r, text := playPlan(t, plan, flags); r.Verdict != checker.Valid {
				t.Errorf("%s; the plan:\n%s\n%s", flags, plan, text)
			}
		})
	}
}

// A wiped node that voted too early would elect a leader that has missed writes. Each round cuts
// off a minority, and then wipes a node while the other copies of the new writes are away.
func TestWipesLoseNoWrite(t *testing.T) {
	first := testseed.Get(t)
	for i := range max(short.Runs(*planCount/2), 1) {
		seed := first + i
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			d := newDraws(seed)
			d.nodes, d.seconds = oneOf(d, 3, 3, 5), 9
			var plan strings.Builder
			add := func(from, longest int, fault string, nodes ...int) {
				fmt.Fprintf(&plan, "%dms %dms %s", from, from+d.IntN(longest), fault)
				for _, n := range nodes {
					fmt.Fprint(&plan, " n", n)
				}
				plan.WriteString("\n")
			}
			for _, at := range []int{1000, 5000} {
				order := d.Perm(d.nodes)
				behind, wiped, others := order[:d.nodes/2], order[d.nodes/2], order[d.nodes/2+1:]
				add(at, 1500, "partition", behind...)
				at += d.IntN(1000)
				add(at, 300, "wipe", wiped)
				add(at+d.IntN(400), 1500, oneOf(d, "partition", "kill"), others...)
				add(at+300+d.IntN(1000), 100, "kill", wiped)
			}
			flags := fmt.Sprintf("%s --redeliver --seed %d", d.flags(), seed)
			if r, text := playPlan(t, plan.String(), flags); r.Verdict != checker.Valid {
				t.Errorf("%s; the plan:\n%s\n%s", flags, &plan, text)
			}
		})
	}
}

// The nodes need no majority for echo and unique-ids.
func TestPlanWithoutAMajorityIsUnknown(t *testing.T) {
	for _, workload := range workloads[:8] {
		t.Run(workload, func(t *testing.T) {
			if workload != "txn-list-append" && workload != "broadcast" {
				short.Skip(t, "each row runs a cluster for many virtual seconds")
			}
			t.Parallel()
			r, text := playPlan(t, "0s end partition n0 | n1 | n2",
				"--node-count 3 --concurrency 8n --time-limit 1 --seed 2 -w "+workload)
			if r.Verdict != checker.Unknown ||
				!strings.Contains(summary.FirstFinding(r.Result).Text,
					"the plan may have prevented that") {
				t.Error(text)
			}
		})
	}
}

// playPlan tests our node in virtual time, with a data directory, and requires that the stored run
// gets the same verdict. It returns the bench's output.
func playPlan(t *testing.T, plan, flags string) (r store.Result, output string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "plan.txt")
	if err := os.WriteFile(file, []byte(plan), 0o644); err != nil {
		t.Fatal(err)
	}
	var commands struct {
		Test bench.TestCommand `cmd:""`
	}
	args := append(strings.Fields("test --data-flag=--data-dir "+flags),
		"--bin", os.Args[0], "--store", memdir.New(t), "--nemesis-plan", file)
	if _, err := cli.NewParser("maelraft", &commands).Parse(args); err != nil {
		t.Fatal(err)
	}
	o := commands.Test.Flags
	var text strings.Builder
	synctest.Test(t, func(t *testing.T) {
		var err error
		ctx := inprocess.With(t.Context(), inprocess.Machine{Nodes: launchOwnNode(o)})
		r, err = series.Test(ctx, options.Request{Flags: o}, &text)
		if err != nil {
			t.Fatalf("%v; the plan:\n%s\n%s", err, plan, &text)
		}
	})
	stored := bench.CheckOptions{Files: []string{r.Store}}
	again, err := bench.Check(t.Context(), stored, &text)
	if err != nil || again.Verdict != r.Verdict {
		t.Errorf("maelraft check says %s, %v; the plan:\n%s\n%s", again.Verdict, err, plan, &text)
	}
	return r, text.String()
}

// draws makes the plan and the flags of one test.
type draws struct {
	*rand.Rand
	nodes, seconds int
}

func newDraws(seed uint64) draws {
	d := draws{Rand: rand.New(rand.NewPCG(seed, 0))}
	d.nodes, d.seconds = oneOf(d, 2, 3, 3, 3, 4, 5, 5), oneOf(d, 1, 3, 6, 12)
	return d
}

func oneOf[T any](d draws, values ...T) T { return values[d.IntN(len(values))] }

func (d draws) flags() string {
	return fmt.Sprintf("--node-count %d --time-limit %d --rate %d --concurrency %dn --latency %d",
		d.nodes, d.seconds, oneOf(d, 30, 60), oneOf(d, 2, 4, 8), oneOf(d, 0, 0, 5, 20))
}

// plan draws up to five lines. Many last from the start or until the end, as those of users do.
func (d draws) plan() string { return d.planOf(d.fault) }

func (d draws) partitionOrKill() string {
	for {
		fault := d.fault()
		kind, _, _ := strings.Cut(fault, " ")
		if slices.Contains([]string{"partition", "one-way", "kill"}, kind) {
			return fault
		}
	}
}

func (d draws) badLinks() string {
	some := oneOf(d, "n0", "n1 n2", "leader", "follower")
	links := oneOf(d, some, some+" | others", some+" -> others", "others -> "+some, "n0 | n1")
	return oneOf(d,
		"slow "+links+" "+oneOf(d, "", "20ms", "200ms", "2s", "8s"),
		"loss "+links+" "+oneOf(d, "", "5%", "50%", "90%", "100%"),
	)
}

func (d draws) planOf(fault func() string) string {
	var lines []string
	for range 1 + d.IntN(5) {
		load := 1000 * d.seconds
		from := oneOf(d, 0, d.IntN(100), d.IntN(load), d.IntN(load))
		until := oneOf(d, "end", fmt.Sprintf("%dms", from+oneOf(d, 0, d.IntN(500), d.IntN(load))))
		lines = append(lines, fmt.Sprintf("%dms %s %s", from, until, fault()))
	}
	return strings.Join(lines, "\n")
}

func (d draws) fault() string {
	var names []string
	for _, i := range d.Perm(d.nodes) {
		names = append(names, fmt.Sprint("n", i))
	}
	some := strings.Join(names[:1+d.IntN(d.nodes-1)], " ")
	some = oneOf(d, some, some, "leader", "follower")
	apart := slices.Clone(names[:2+d.IntN(d.nodes-1)])
	share := oneOf(d, "", "5%", "20%", "50%", "90%", "100%")
	return oneOf(d,
		"partition "+some,
		"partition "+strings.Join(apart, " | "),
		"partition "+strings.Join(names, " | "),
		oneOf(d, "one-way "+some+" -> others", "one-way others -> "+some),
		"kill "+oneOf(d, some, some, "all"),
		"pause "+oneOf(d, some, some, "all"),
		"slow "+oneOf(d, some, "all")+" "+oneOf(d, "", "20ms", "200ms", "2s", "8s"),
		"loss "+share,
		oneOf(d, "duplicate ", "reorder ")+share,
	)
}
