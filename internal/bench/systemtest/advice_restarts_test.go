package systemtest

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/checker"
)

// forgetful has, by workload, a single node that is correct until it is killed.
var forgetful = map[string]func(*sketch){
	"lin-kv":          func(n *sketch) { ownRegisters(n, func(fields) {}) },
	"broadcast":       floodingOnce,
	"g-counter":       summing(0),
	"pn-counter":      summing(0),
	"kafka":           logging(func(*logNode) {}),
	"txn-list-append": replicated(false, func(*sketch, []gjson.Result) {}),
}

// withDirectory is the remedy that the advice names for a node without a data directory.
var withDirectory = Flags{DataFlag: "--data-dir"}

// summing returns a counter that starts at a value.
func summing(initial int) func(*sketch) {
	return func(n *sketch) {
		added := inMemory(n, "sum", new(int))
		n.on["add"] = func(m letter) { *added += m.int("delta"); n.ok(m, nil) }
		n.on["read"] = func(m letter) { n.ok(m, fields{"value": initial + *added}) }
	}
}

// adviceAfterKills returns the advice on the last screen of a test that kills a single node.
func adviceAfterKills(t *testing.T, workload string, node func(*sketch), o Flags) string {
	t.Helper()
	o.NodeCount, o.Rate = 1, 20
	r, _ := mistake{name: workload, options: killedOften.With(o), node: node}.run(t, workload)
	if r.Verdict != checker.Invalid {
		t.Fatalf("%s is %s: %q", workload, r.Verdict, r.Reasons)
	}
	return r.Answer().Finding.Advice
}

func TestRestartWithoutDirectoryNamesTheFlag(t *testing.T) {
	t.Parallel()
	for workload, node := range forgetful {
		const want = "cannot tell"
		for _, o := range []Flags{{}, {NodeArgs: []string{"--state", "/data"}}} {
			got := adviceAfterKills(t, workload, node, o)
			if !strings.Contains(got, want) || !strings.Contains(got, "--data-flag=--data-dir") {
				t.Errorf("%s: got %q, want %q and the flag", workload, got, want)
			}
			if strings.Contains(got, "before --") != (len(o.NodeArgs) > 0) {
				t.Errorf("%s with the arguments %q: %q", workload, o.NodeArgs, got)
			}
		}
	}
}

func TestRestartWithDirectoryNamesNoFlag(t *testing.T) {
	t.Parallel()
	for _, o := range []Flags{
		{DataFlag: "--state"},
		{NodeArgs: []string{"--state", "/data/{node}"}},
		{NodeArgs: []string{"--data-dir=/data"}},
	} {
		got := adviceAfterKills(t, "lin-kv", forgetful["lin-kv"], o)
		if !strings.Contains(got, "does not survive") || strings.Contains(got, "directory") {
			t.Errorf("with %q %q: %q", o.DataFlag, o.NodeArgs, got)
		}
		if got := adviceAfterKills(t, "kafka", forgetful["kafka"], o); got != "" {
			t.Errorf("kafka with %q %q: %q", o.DataFlag, o.NodeArgs, got)
		}
	}
}

func TestRestartIsNotBlamedForOtherMistakes(t *testing.T) {
	t.Parallel()
	var once sync.Once // the seed leaves time for a mistake before the first kill
	for workload, node := range map[string]func(*sketch){
		"pn-counter": summing(1000),
		"lin-kv": func(n *sketch) {
			forgetful["lin-kv"](n)
			n.on["write"] = func(m letter) { n.ok(m, nil) }
		},
		"kafka": logging(func(l *logNode) {
			l.on["send"] = func(m letter) { l.ok(m, fields{"offset": l.store(m) / 2}) }
		}),
		"txn-list-append": func(n *sketch) {
			forgetful["txn-list-append"](n)
			once.Do(func() {
				n.on["txn"] = func(m letter) {
					n.ok(m, fields{"txn": lists{}.execute(m.body.Get("txn").Array(), nil, false)})
				}
			})
		},
	} {
		got := adviceAfterKills(t, workload, node, Flags{Seed: 2})
		if strings.Contains(got, "restart") {
			t.Errorf("%s: %q", workload, got)
		}
	}
}

func TestIgnoredDirectoryStillNamesTheKill(t *testing.T) {
	o := killedOften.With(Flags{NodeCount: 1, Rate: 20, DataFlag: "--state"})
	testAdvice(t, "pn-counter", []mistake{
		{
			name: "in memory", options: o,
			node:     summing(0),
			evidence: `(?s)the bench killed n0.*started again from 0`,
		},
	})
}

func TestRestartOfAReceiverNamesTheKillAndTheFlag(t *testing.T) {
	o := killedOften.With(Flags{NodeCount: 3, TimeLimit: 8, Rate: 20, Seed: 1})
	testAdvice(t, "broadcast", []mistake{
		{
			name: "receiver in memory", options: o,
			node: forgetful["broadcast"], mendedNode: storingCopies(true),
			mendedOptions: withDirectory,
			rule:          "elementNotSpread", advice: `back after a restart.*--data-flag`,
			evidence: `last returned it at .* was killed at`,
		},
	})
}

func TestAdviceOnWipes(t *testing.T) {
	o := Flags{NemesisPlan: writePlan(t, "1s 1.1s wipe n0"), DataFlag: "--data-dir", TimeLimit: 3}
	testAdvice(t, "g-counter", []mistake{
		{
			name: "serves while empty", options: o.With(Flags{Concurrency: "10n"}),
			node: countingAgainFromZero,
			rule: "lostWithDisk", advice: `no fault of their storage`,
			evidence: `the bench wiped n0`,
		},
	})
}

// countingAgainFromZero is a counter whose peers have a copy of its count. The mended one does not
// add before it has that copy.
func countingAgainFromZero(n *sketch) {
	counts, isReady := map[string]int{}, !n.mended
	n.every(900*time.Millisecond, func() { n.tellPeers("counts", fields{"counts": counts}) })
	n.on["count"] = func(m letter) { counts[m.src] = max(counts[m.src], m.int("count")) }
	n.on["counts"] = func(m letter) {
		for node, count := range m.body.Get("counts").Map() {
			counts[node] = max(counts[node], int(count.Int()))
		}
		isReady = true
	}
	n.on["add"] = func(m letter) {
		if !isReady {
			n.fail(m, 11)
			return
		}
		counts[n.id] += m.int("delta")
		n.tellPeers("count", fields{"count": counts[n.id]})
		n.ok(m, nil)
	}
	n.on["read"] = func(m letter) {
		if !isReady {
			n.fail(m, 11)
			return
		}
		n.ok(m, fields{"value": counts["n0"] + counts["n1"] + counts["n2"]})
	}
}

// storingCopies returns a node of broadcast that keeps the messages of its clients on disk, and
// sends each until its peers acknowledge it. It may keep theirs only in memory.
func storingCopies(copiesToo bool) func(*sketch) {
	return func(n *sketch) {
		s := newSetNode(n)
		stored, unsent := onDisk(n, "messages", new([]int)), onDisk(n, "unsent", map[string][]int{})
		s.has = append([]int{}, *stored...)
		s.spread = func(message int, from string) {
			if from[0] == 'c' || copiesToo {
				*stored = append(*stored, message)
			}
			for _, peer := range n.peers {
				if from[0] == 'c' {
					unsent[peer] = append(unsent[peer], message)
				}
			}
		}
		n.acknowledge("gossip")
		n.every(200*time.Millisecond, func() {
			for _, peer := range n.peers {
				for _, message := range unsent[peer] {
					n.call(peer, "gossip", fields{"message": message}, func(letter) {
						isSent := func(other int) bool { return other == message }
						unsent[peer] = slices.DeleteFunc(unsent[peer], isSent)
					})
				}
			}
		})
	}
}

func TestAdviceOnRestarts(t *testing.T) {
	const storeIt = `[Ss]tore it before you acknowledge it, and load it at the start`
	alone := Flags{
		NodeCount: 1, Concurrency: "30", Nemesis: "kill", NemesisInterval: 2, TimeLimit: 3, Seed: 1,
	}
	stored := alone.With(withDirectory)
	// If no key is written twice, the node cannot contradict itself.
	writtenOnce := alone.With(Flags{MaxWritesPerKey: 1, ConsistencyModels: "read-committed"})
	testAdvice(t, "lin-kv", slices.Concat(
		[]mistake{
			{
				name: "ignores its directory", options: stored.With(Flags{FinalReads: true}),
				node: forgetful["lin-kv"],
				rule: "forgottenInRestart", advice: storeIt, evidence: `killed`,
				check: lacks(`no data directory`),
			},
			{
				name:    "set ignores its directory",
				options: stored.With(Flags{Workload: "g-set"}),
				node:    inOwnMemory,
				rule:    "elementNotSpread", advice: `on disk before you acknowledge it`,
				evidence: `killed`,
			},
			{
				name:    "copies in memory",
				options: stored.With(Flags{Workload: "broadcast", NodeCount: 2}),
				node:    storingCopies(false), mendedNode: storingCopies(true),
				rule: "elementNotSpread", advice: `[Ll]oad the data from disk`,
				evidence: `was killed`,
			},
		},
		inWorkloads(mistake{
			name: "starts over", options: alone,
			node: inOwnMemory, mendedOptions: withDirectory,
			rule: "contradictedAfterRestart", advice: storeIt, evidence: `killed`,
		}, "kafka", "txn-list-append", "txn-rw-register"),
		inWorkloads(mistake{
			name: "keys written once", options: writtenOnce,
			node: inOwnMemory, mendedOptions: withDirectory,
			rule: "missingAfterRestart", advice: storeIt, evidence: `killed`,
		}, "kafka", "txn-list-append", "txn-rw-register"),
		inWorkloads(mistake{
			name: "sum", options: alone,
			node: summing(0), mendedOptions: withDirectory,
			rule: "countedFromRestart", advice: storeIt, evidence: `started again from 0`,
		}, "g-counter", "pn-counter"),
	))
}

// loadingLate is a node of lin-kv whose data outlives it. Just after a restart, it answers as if it
// had none.
func loadingLate(n *sketch) {
	starts, values := onDisk(n, "starts", new(int)), onDisk(n, "values", map[int]int{})
	*starts++
	isLoading := *starts > 1 && !n.mended
	n.after(time.Second, func() { isLoading = false })
	n.on["write"] = func(m letter) {
		if isLoading {
			n.fail(m, 11)
			return
		}
		values[m.int("key")] = m.int("value")
		n.ok(m, nil)
	}
	n.on["read"] = func(m letter) {
		if value, exists := values[m.int("key")]; exists && !isLoading {
			n.ok(m, fields{"value": value})
		} else {
			n.fail(m, 20)
		}
	}
	n.on["cas"] = func(m letter) {
		if value, exists := values[m.int("key")]; exists && value == m.int("from") {
			values[m.int("key")] = m.int("to")
			n.ok(m, nil)
		} else {
			n.fail(m, 11)
		}
	}
}

// cappedLogs is a kafka node whose logs outlive it. It drops what is sent to a full log.
var cappedLogs = logging(func(l *logNode) {
	l.logs = onDisk(l.sketch, "logs", l.logs)
	if l.mended {
		l.committed = onDisk(l.sketch, "commits", l.committed)
	}
	l.on["send"] = func(m letter) {
		if l.mended || len(l.logs[m.body.Get("key").Str]) < 3 {
			l.ok(m, fields{"offset": l.store(m)})
		} else {
			l.ok(m, fields{"offset": m.int("msg")})
		}
	}
})

func TestRestartIsNotBlamedIfTheDataSurvives(t *testing.T) {
	o := killedOften.With(Flags{NodeCount: 1, Rate: 20})
	testAdvice(t, "lin-kv", []mistake{
		{name: "loads late", options: o, node: loadingLate},
		{name: "capped logs", options: o.With(Flags{Workload: "kafka"}), node: cappedLogs},
	})
}
