package isolation_test

import (
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/history"
	"maelraft/internal/testkit/short"
)

const (
	sessionSnapshot     isolation.Model = "strong-session-snapshot-isolation"
	sessionSerializable isolation.Model = "strong-session-serializable"
)

// client returns a transaction of a process that overlaps all others, as in a file without
// invocations.
func client(process int, ops ...isolation.MicroOp) isolation.Transaction {
	return by(process, txn(0, 1<<30, ops...))
}

func check(model isolation.Model, all transactions) checker.Reading {
	return isolation.Checker{Models: []isolation.Model{model}}.Check(all)
}

// steps returns the lines of an explanation that order two transactions.
func steps(a checker.Anomaly) string {
	return strings.Join(a.Story.Strings()[len(a.Ops):], "\n")
}

// inferences holds histories that violate a model only by an inferred order of two writes.
var inferences = []struct {
	name             string
	forbids, allows  isolation.Model
	anomaly, explain string
	transactions     transactions
}{
	{
		"a client misses its second write", sessionSnapshot, isolation.Serializable,
		"G-single-item-process", `
T1 came before T2: the same client invoked T2 afterward
T3 came before T2: it read the 1 of T1 in key 7, which is older than the 2 of T2
T2 came before T3: the same client invoked T3 afterward`,
		transactions{
			by(1, txn(0, 1, w(7, 1))), by(1, txn(2, 3, w(7, 2))), by(1, txn(4, 5, r(7, 1))),
		},
	},
	{
		"a client overwrites what it has read", sessionSnapshot, isolation.Serializable,
		"G-single-item-process", `
T1 came before T2: T2 read the 3 in key 8 that T1 wrote
T3 came before T4: T4 read the 1 in key 7 that T3 wrote
T4 came before T1: the same client invoked T1 afterward
T2 came before T1: it read the 1 of T3 in key 7, which is older than the 2 of T1`,
		transactions{
			client(1, w(7, 1)), client(2, r(7, 1)), client(2, r(9)), client(2, w(7, 2), w(8, 3)),
			client(3, r(8, 3), r(7, 1)),
		},
	},
	{
		"a client reads back and forth", sessionSnapshot, isolation.Serializable,
		"G-single-item-process", `
T1 came before T2: T2 read the 1 in key 7 that T1 wrote
T2 came before T3: the same client invoked T3 afterward
T4 came before T3: T3 read the 2 in key 7 that T4 wrote
T3 came before T5: the same client invoked T5 afterward
T4 came before T1: both wrote to key 7, and T5, which came after T4, read the 1 of T1
T3 came before T1: it read the 2 of T4 in key 7, which is older than the 1 of T1`,
		transactions{
			client(1, w(7, 1)), client(2, w(7, 2)),
			client(3, r(7, 1)), client(3, r(7, 2)), client(3, r(7, 1)),
		},
	},
	{
		"each client reads the write of the other", sessionSnapshot, isolation.Serializable,
		"G-single-item-process", `
T1 came before T2: the same client invoked T2 afterward
T3 came before T4: the same client invoked T4 afterward
T3 came before T1: both wrote to key 7, and T4, which came after T3, read the 1 of T1
T2 came before T1: it read the 2 of T3 in key 7, which is older than the 1 of T1`,
		transactions{
			client(1, w(7, 1)), client(1, r(7, 2)), client(2, w(7, 2)), client(2, r(7, 1)),
		},
	},
	{
		"a write of unknown outcome was read", sessionSnapshot, isolation.Serializable,
		"G-single-item-process", `
T1 came before T2: the same client invoked T2 afterward
T3 came before T4: the same client invoked T4 afterward
T2 came before T4: it read the 1 of T3 in key 7, which is older than the 2 of T4
T4 came before T1: T1 read the 2 in key 7 that T4 wrote`,
		transactions{
			client(1, w(7, 1)), ended(history.Info, client(1, w(7, 2))),
			client(2, r(7, 2)), client(2, r(7, 1)),
		},
	},
	{
		"a write skew rests on the order of a client", sessionSerializable, sessionSnapshot,
		"G2-item-process", `
T1 came before T2: it read key 8, and the 1 that T2 wrote was not there
T3 came before T1: the same client invoked T1 afterward
T2 came before T1: it read the 1 of T3 in key 7, which is older than the 2 of T1`,
		transactions{client(1, w(7, 1)), client(1, r(8), w(7, 2)), client(2, r(7, 1), w(8, 1))},
	},
	{
		"a write skew rests on a chain of reads", isolation.Serializable,
		isolation.SnapshotIsolation, "G2-item", `
T1 came before T2: it read key 8, and the 1 that T2 wrote was not there
T3 came before T4: T4 read the 1 in key 1 that T3 wrote
T4 came before T1: T1 read the 1 in key 2 that T4 wrote
T2 came before T1: it read the 1 of T3 in key 7, which is older than the 2 of T1`,
		transactions{
			client(1, w(7, 1), w(1, 1)), client(2, r(1, 1), w(2, 1)),
			client(3, r(2, 1), r(8), w(7, 2)), client(4, r(7, 1), w(8, 1)),
		},
	},
	{
		"a chain has a client's order and a read", sessionSerializable, sessionSnapshot,
		"G2-item-process", `
T1 came before T2: it read key 8, and the 1 that T2 wrote was not there
T3 came before T4: the same client invoked T4 afterward
T4 came before T1: T1 read the 1 in key 1 that T4 wrote
T2 came before T1: it read the 1 of T3 in key 7, which is older than the 2 of T1`,
		transactions{
			client(1, w(7, 1)), client(1, w(1, 1)),
			client(2, r(1, 1), r(8), w(7, 2)), client(3, r(7, 1), w(8, 1)),
		},
	},
	{
		"a value changes after both writes", "strong-snapshot-isolation", sessionSerializable,
		"G-single-item-realtime", `
T1 came before T2: it completed 4ms before T2 began
T3 came before T4: it completed 1ms before T4 began
T3 came before T1: both wrote to key 7, and T4, which came after T3, read the 1 of T1
T2 came before T1: it read the 2 of T3 in key 7, which is older than the 1 of T1`,
		transactions{
			txn(0, 2, w(7, 1)), txn(1, 3, w(7, 2)), txn(4, 5, r(7, 1)), txn(6, 7, r(7, 2)),
		},
	},
	{
		"a chain has real time between two reads", isolation.StrictSerializable,
		"strong-snapshot-isolation", "G2-item-realtime", `
T1 came before T2: it read key 8, and the 1 that T2 wrote was not there
T3 came before T4: T4 read the 1 in key 1 that T3 wrote
T4 came before T5: it completed 1ms before T5 began
T5 came before T1: T1 read the 1 in key 2 that T5 wrote
T2 came before T1: it read the 1 of T3 in key 7, which is older than the 2 of T1`,
		transactions{
			txn(0, 20, w(7, 1), w(1, 1)), txn(1, 4, r(1, 1)), txn(5, 21, w(2, 1)),
			txn(2, 22, r(2, 1), r(8), w(7, 2)), txn(3, 23, r(7, 1), w(8, 1)),
		},
	},
	{
		"a long fork rests on a read of another key", "prefix", "parallel-snapshot-isolation",
		"long-fork", `
T1 came before T2: T2 read the 1 in key 1 that T1 wrote
T3 came before T2: it read the 1 of T1 in key 7, which is older than the 2 of T2
T2 came before T4: T4 read the 2 in key 7 that T2 wrote
T4 came before T5: it read key 8, and the 1 that T5 wrote was not there
T5 came before T3: T3 read the 1 in key 8 that T5 wrote`,
		transactions{
			client(1, w(7, 1), w(1, 1)), client(2, r(1, 1), w(7, 2)), client(3, w(8, 1)),
			client(4, r(7, 2), r(8)), client(5, r(8, 1), r(7, 1)),
		},
	},
	{
		"a write comes between a read and a write", "cursor-stability", "monotonic-atomic-view",
		isolation.LostUpdate, `
T1 came before T2: T2 read the 1 in key 1 that T1 wrote
T1 came before T2: both wrote to key 7, and the other steps lead from T1 to T2
T2 came before T1: it read key 7, and the 1 that T1 wrote was not there`,
		transactions{client(1, w(7, 1), w(1, 1)), client(2, r(7), r(1, 1), w(7, 2))},
	},
	{
		"an append comes between a read and an append", "cursor-stability", "monotonic-atomic-view",
		isolation.LostUpdate, `
T1 came before T2: T2 read the 1 in key 1 that T1 appended
T1 came before T2: both wrote to key 7, and the other steps lead from T1 to T2
T2 came before T1: it read key 7, and the 1 that T1 appended was not there`,
		transactions{client(1, app(7, 1), app(1, 1)), client(2, r(7), r(1, 1), app(7, 2))},
	},
	{
		"a writer misses the one before its predecessor", "update-atomic", "read-atomic",
		"write-conflict", `
T1 came before T2: T2 read the 1 in key 1 that T1 wrote
T2 came before T3: T3 read the 2 in key 7 that T2 wrote
T1 came before T3: both wrote to key 7, and the other steps lead from T1 to T3
T3 came before T1: it read key 8, and the 1 that T1 wrote was not there`,
		transactions{
			client(1, w(7, 1), w(1, 1), w(8, 1)), client(2, r(1, 1), w(7, 2)),
			client(3, r(7, 2), r(8), w(7, 3)),
		},
	},
}

func TestInferredOrders(t *testing.T) {
	for _, test := range inferences {
		t.Run(test.name, func(t *testing.T) {
			got := check(test.forbids, test.transactions)
			if got.Counts[test.anomaly] != 1 || len(got.Counts) != 1 {
				t.Fatalf("%s has %v", test.forbids, got.Counts)
			}
			if explained := "\n" + steps(got.Anomalies[0]); explained != test.explain {
				t.Errorf("the explanation is:%s", explained)
			}
			if got := check(test.allows, test.transactions); got.Verdict != checker.Valid {
				t.Errorf("%s has %v", test.allows, got.Counts)
			}
			if check(isolation.StrictSerializable, test.transactions).Verdict != checker.Invalid {
				t.Error("the strongest model allows it")
			}
			elle := isolation.Checker{Models: []isolation.Model{test.forbids}, LikeElle: true}
			if got := elle.Check(test.transactions); got.Verdict == checker.Invalid {
				t.Errorf("Elle finds %v", got.Counts)
			}
		})
	}
}

// inferenceNamed returns a copy of one of the histories above.
func inferenceNamed(name string) transactions {
	for _, test := range inferences {
		if test.name == name {
			return slices.Clone(test.transactions)
		}
	}
	panic(name)
}

// The order of a client and a final value offer shorter chains, which the explanation does not use.
func TestCycleIsExplainedByWeakestOrder(t *testing.T) {
	all := inferenceNamed("a write skew rests on a chain of reads")
	want := steps(check(isolation.Serializable, all).Anomalies[0])
	all[0] = client(1, w(7, 1), w(1, 1), w(9, 1))
	all[2] = client(1, r(2, 1), r(8), w(7, 2), w(9, 2))
	for _, model := range []isolation.Model{sessionSerializable, isolation.StrictSerializable} {
		c := isolation.Checker{Models: []isolation.Model{model}, Last: map[int]int{9: 2}}
		got := c.Check(all)
		if got.Counts[isolation.WriteSkew] != 1 || steps(got.Anomalies[0]) != want {
			t.Errorf("%s has %+v", model, got)
		}
	}
}

// Both rw edges of the cycle rest on a chain that starts with the read of key 1.
func TestPremiseIsShownOnce(t *testing.T) {
	got := check(isolation.Serializable, transactions{
		client(1, w(7, 1), w(8, 1), w(1, 1)), client(2, r(1, 1), w(2, 1)),
		client(3, r(2, 1), w(7, 2), w(3, 1)), client(4, r(3, 1), r(8, 1)),
		client(5, r(2, 1), w(8, 2), w(4, 1)), client(6, r(4, 1), r(7, 1)),
	})
	if explained := steps(got.Anomalies[0]); strings.Count(explained, "in key 1") != 1 {
		t.Error(explained)
	}
}

// Elle's rules leave the order of a client to real time, even if the history has none.
func TestStrictModelIncludesOrderOfClient(t *testing.T) {
	all := transactions{client(1, w(7, 1)), client(1, r(7))}
	for _, likeElle := range []bool{false, true} {
		c := isolation.Checker{Models: []isolation.Model{isolation.StrictSerializable}}
		c.LikeElle = likeElle
		if got := c.Check(all); (got.Verdict == checker.Valid) != likeElle {
			t.Errorf("like Elle %v: %s", likeElle, got.Verdict)
		}
	}
}

func TestOrdersThatDoNotFollow(t *testing.T) {
	for _, test := range []struct {
		name         string
		model        isolation.Model
		transactions transactions
	}{
		{"a write may take effect after its timeout", sessionSerializable, transactions{
			ended(history.Info, client(1, w(7, 1))), client(1, w(7, 2)), client(1, r(7, 1)),
		}},
		{"real time does not order such a write", isolation.StrictSerializable, transactions{
			ended(history.Info, txn(0, 1, w(7, 1))), txn(2, 3, w(7, 2)), txn(4, 5, r(7, 1)),
		}},
		{"an old snapshot is serializable", isolation.Serializable, transactions{
			client(1, r(7, 1)), client(2, w(7, 1), w(1, 1)), client(3, r(1, 1), w(7, 2)),
		}},
		{"a reader may miss a write that it depends on", "cursor-stability", transactions{
			client(1, w(7, 1), w(1, 1)), client(2, r(7), w(7, 2)), client(3, r(1, 1), r(7, 2)),
		}},
		{"read-committed allows stale reads", "strong-read-committed", transactions{
			by(1, txn(0, 1, w(7, 1))), by(1, txn(2, 3, w(7, 2))), by(1, txn(4, 5, r(7, 1))),
		}},
		{"a reader may miss the cause of what it reads", "update-atomic", transactions{
			client(1, w(7, 1)), client(2, r(7, 1), w(7, 2), w(1, 1)), client(3, r(1, 1), w(2, 1)),
			client(4, r(2, 1), r(7, 1)),
		}},
	} {
		if got := check(test.model, test.transactions); got.Verdict != checker.Valid {
			t.Errorf("%s: %v", test.name, got.Counts)
		}
	}
}

// others returns transactions of other clients that each write a key.
func others(count, key int) (all transactions) {
	for i := range count {
		all = append(all, client(100+i, w(key, 100+i)))
	}
	return all
}

// The order of a client and a direct read count across any number of other writes to the key, in a
// history whose sets of ancestors are incomplete.
func TestShortChainsCountAtAnyDistance(t *testing.T) {
	between := others(13_000, 7)
	first, skew := client(1, w(7, 1), w(1, 1)), client(3, r(7, 1), w(8, 1))
	for model, second := range map[isolation.Model]isolation.Transaction{
		sessionSerializable:    client(1, r(8), w(7, 2)),
		isolation.Serializable: client(2, r(8), r(1, 1), w(7, 2)),
	} {
		got := check(model, slices.Concat(transactions{first}, between, transactions{second, skew}))
		if len(got.Counts) != 1 {
			t.Errorf("%s has %v", model, got.Counts)
		}
	}
}

// A chain of reads orders two writes only if it is unbroken. Its length passes the boundaries of
// the words in the sets of ancestors.
func TestLongChains(t *testing.T) {
	for _, length := range []int{62, 63, 64, 127, 128, 1000} {
		for _, isBroken := range []bool{false, true} {
			all := transactions{client(1, w(0, 1), w(1, 1))}
			for key := 1; key < length; key++ {
				all = append(all, client(1, r(key, 1), w(key+1, 1)))
			}
			if isBroken {
				all[length/2].MicroOps = all[length/2].MicroOps[1:]
			}
			all = append(all,
				client(1, r(length, 1), r(-1), w(0, 2)), client(1, r(0, 1), w(-1, 1)))
			got := check(isolation.Serializable, all)
			if (got.Verdict == checker.Valid) != isBroken {
				t.Errorf("length %d, broken %v: %s", length, isBroken, got.Verdict)
			}
		}
	}
}

// Each of many writers follows the same version, so that its reader precedes them through a tree.
func TestVersionWithManySuccessors(t *testing.T) {
	all := transactions{client(1, w(7, 1), w(1, 1)), client(2, r(7, 1), w(8, 1))}
	for i := range 10 {
		all = append(all, client(3+i, r(1, 1), w(7, 2+i)))
	}
	all[6].MicroOps = append(all[6].MicroOps, r(8))
	got := check(isolation.Serializable, all)
	const want = `T1 came before T2: T2 read the 1 in key 1 that T1 wrote
T3 came before T2: it read the 1 of T1 in key 7, which is older than the 6 of T2
T2 came before T3: it read key 8, and the 1 that T3 wrote was not there`
	if len(got.Anomalies) != 1 || steps(got.Anomalies[0]) != want {
		t.Errorf("%+v", got)
	}
}

// Many transactions update the write of one whose outcome is unknown, which Elle's graph lacks.
func TestVersionWithManyUpdates(t *testing.T) {
	all := transactions{ended(history.Info, client(1, w(7, 1)))}
	for i := range 10 {
		all = append(all, client(2+i, r(7, 1), w(7, 2+i)))
	}
	for _, likeElle := range []bool{false, true} {
		c := isolation.Checker{Models: []isolation.Model{"prefix"}, LikeElle: likeElle}
		if got := c.Check(all); got.Verdict == checker.Invalid {
			t.Errorf("like Elle %v: %v", likeElle, got.Counts)
		}
	}
}

// The check of visibility finds fractured reads of writes that are too distant for the inference.
func TestFracturedReadsOfDistantWrites(t *testing.T) {
	got := check(isolation.Serializable, slices.Concat(
		transactions{client(1, w(7, 1), w(1, 1)), client(2, w(7, 2), w(2, 1))},
		others(13_000, 7),
		transactions{client(3, r(1, 1), r(7, 2)), client(4, r(2, 1), r(7, 1))},
	))
	if got.Verdict != checker.Invalid {
		t.Error(got.Verdict)
	}
}

// After its budget is spent, the check of visibility tries weaker views, which infer orders too.
func TestInferredOrdersCountAfterLimitOfVisibility(t *testing.T) {
	all := transactions{client(1, w(-1, 1)), client(1, w(100, 1))}
	for key := 100; key < 3600; key++ {
		all = append(all, client(1, null(-1), single(key, 1), w(key+1, 1)))
	}
	c := isolation.Checker{Models: []isolation.Model{"causal-cerone"}}
	if got, class := c.CheckAndClassify(all); class.Strongest != nil {
		t.Errorf("%s has the classification %+v", got.Verdict, class)
	}
	t.Run("write skew", func(t *testing.T) {
		short.Skip(t, spendsBudget)
		all = append(all, inferenceNamed("a write skew rests on a chain of reads")...)
		if got := check(isolation.Serializable, all); got.Counts[isolation.WriteSkew] != 1 {
			t.Errorf("%s: %v", got.Verdict, got.Counts)
		}
	})
}
