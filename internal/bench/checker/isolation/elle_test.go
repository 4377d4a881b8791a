package isolation_test

import (
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/history"
)

// Elle needs at least one dependency, gives up on lists with phantom elements, ignores register
// writes with an unknown outcome, trusts the longest list if reads differ, uses the first read for
// lost updates, and forgets a transaction's earlier operations when it reads null.
func TestLikeElle(t *testing.T) {
	for _, test := range []struct {
		name         string
		transactions transactions
		model        isolation.Model
		want         checker.Verdict
	}{
		{"one alone", transactions{txn(0, 1, app(1, 1))}, isolation.Serializable, checker.Unknown},
		{
			"two in time",
			transactions{txn(0, 1, app(1, 1)), txn(2, 3, app(2, 1))},
			isolation.StrictSerializable, checker.Valid,
		},
		{
			"phantom in a list",
			transactions{txn(0, 1, app(1, 1)), txn(2, 3, r(1, 1, 5))},
			isolation.Serializable, checker.Unknown,
		},
		{
			"phantom in a register",
			transactions{txn(0, 1, w(1, 1)), txn(2, 3, r(1, 5), r(2), w(2, 1))},
			isolation.StrictSerializable, checker.Valid,
		},
		{
			"unknown outcome", transactions{
				ended(history.Info, txn(0, 3, w(1, 1), w(2, 1))), txn(1, 2, r(1, 1), r(2)),
				txn(4, 5, w(3, 1)), txn(6, 7, r(3, 1)),
			}, isolation.Serializable, checker.Valid,
		},
		{
			"longest list", transactions{
				txn(0, 9, app(1, 1), app(2, 1)), txn(1, 8, app(1, 2), app(2, 2)),
				txn(2, 7, r(1, 1, 2), r(2, 2, 1)), txn(3, 6, r(1, 2)),
			}, isolation.ReadUncommitted, checker.Invalid,
		},
		{
			"first read", transactions{
				txn(0, 9, app(1, 5)), txn(1, 8, r(1), r(1, 5), app(1, 6)), txn(2, 7, r(1), app(1, 7)),
			}, "cursor-stability", checker.Invalid,
		},
		{
			"lost update of an earlier value",
			transactions{txn(0, 1, r(1, 50), w(1, 1)), txn(2, 3, r(1, 50), w(1, 2))},
			"cursor-stability", checker.Invalid,
		},
		{
			"read skew with an earlier value",
			transactions{txn(0, 1, r(1, 50), w(1, 1), w(2, 1)), txn(2, 3, r(1, 50), r(2, 1))},
			isolation.Serializable, checker.Invalid,
		},
		{
			"two different earlier values",
			transactions{txn(0, 1, r(1, 50), w(1, 1)), txn(2, 3, r(1, 60), w(1, 2))},
			isolation.StrictSerializable, checker.Valid,
		},
		{
			"registers that are only read",
			transactions{txn(0, 1, single(1, 50)), txn(2, 3, single(1, 50))},
			isolation.StrictSerializable, checker.Valid,
		},
		{
			"future read of a register",
			transactions{txn(0, 1, r(1, 1), w(1, 1)), txn(2, 3, w(2, 1))},
			isolation.StrictSerializable, checker.Valid,
		},
		{
			"future read in a write cycle", transactions{
				txn(0, 9, r(1, 1, 2), app(1, 1), app(2, 1)), txn(1, 8, app(1, 2), app(2, 2)),
				txn(2, 7, r(2, 2, 1)),
			}, isolation.ReadUncommitted, checker.Invalid,
		},
		{
			"phantom in a shorter list",
			transactions{txn(0, 1, app(1, 1), app(1, 2)), txn(2, 3, r(1, 5)), txn(4, 5, r(1, 1, 2))},
			isolation.ReadCommitted, checker.Invalid,
		},
		{
			"null remembered after an append",
			transactions{txn(0, 3, app(1, 1)), txn(1, 2, null(1), app(1, 2), r(1, 1, 2))},
			"read-atomic", checker.Invalid,
		},
		{
			"empty list becomes null",
			transactions{txn(0, 1, empty(1), null(1)), txn(2, 3, app(2, 1))},
			isolation.StrictSerializable, checker.Invalid,
		},
		{
			"empty list and null are two versions",
			transactions{txn(0, 3, empty(1), app(1, 1)), txn(1, 2, null(1), app(1, 2))},
			"cursor-stability", checker.Valid,
		},
		{
			"only a failed writer to depend on",
			transactions{ended(history.Fail, txn(0, 1, app(1, 1))), txn(2, 3, r(1, 1))},
			isolation.ReadUncommitted, checker.Unknown,
		},
		{
			"null forgotten",
			transactions{txn(0, 3, w(1, 1)), txn(1, 2, null(1), r(1, 1))},
			isolation.Serializable, checker.Valid,
		},
		{
			"a failed transaction is on no cycle",
			transactions{
				failed(txn(0, 9, app(1, 1), app(1, 3))), failed(txn(1, 9, app(1, 2))),
				txn(2, 9, r(1, 1, 2, 3), app(2, 1)), txn(3, 9, r(2, 1)),
			},
			isolation.ReadUncommitted, checker.Valid,
		},
		{
			"only a failed writer to precede",
			transactions{failed(txn(0, 9, app(1, 1))), txn(1, 9, r(1), r(1, 1))},
			isolation.ReadUncommitted, checker.Unknown,
		},
		{
			"only a failed transaction to precede in time",
			transactions{txn(0, 1, w(1, 1)), failed(txn(2, 3, w(1, 2)))},
			"strong-read-uncommitted", checker.Unknown,
		},
		{
			"only failed appends to miss",
			transactions{failed(txn(0, 9, app(1, 1))), failed(txn(1, 9, app(1, 2))), txn(2, 9, r(1))},
			isolation.Serializable, checker.Unknown,
		},
		{
			"only a shorter read to precede an unread append",
			transactions{
				failed(txn(0, 9, app(1, 1), app(1, 2))), txn(1, 9, r(1, 1)),
				txn(2, 9, r(1, 1, 2), app(1, 3)),
			},
			isolation.ReadUncommitted, checker.Unknown,
		},
		{
			"only a read outside the longest list",
			transactions{
				txn(0, 9, app(1, 1), r(1, 1)), failed(txn(1, 9, app(1, 2))), txn(2, 9, r(1, 2)),
			},
			isolation.ReadUncommitted, checker.Unknown,
		},
		{
			"only an append before the reader's own",
			transactions{
				txn(0, 9, app(1, 1)), failed(txn(1, 9, app(1, 3), app(1, 4))),
				txn(2, 9, app(1, 2), r(1, 1, 2), r(1, 1, 3, 4)),
			},
			isolation.ReadUncommitted, checker.Unknown,
		},
		{
			"only an intermediate value to depend on",
			transactions{txn(0, 9, w(1, 1), w(1, 2)), txn(1, 9, r(1, 1))},
			isolation.ReadUncommitted, checker.Unknown,
		},
		{
			"dirty write with an unknown outcome",
			transactions{
				ended(history.Info, txn(0, 9, app(1, 1), app(2, 1))), txn(1, 9, app(1, 2), app(2, 2)),
				txn(2, 9, r(1, 1, 2), r(2, 2, 1)),
			},
			isolation.ReadUncommitted, checker.Invalid,
		},
		{
			"long fork",
			transactions{
				txn(0, 9, w(1, 1)), txn(1, 9, w(2, 1)), txn(2, 9, r(1, 1), r(2)), txn(3, 9, r(1), r(2, 1)),
			},
			"consistent-view", checker.Valid,
		},
		{
			"a register that is read, and later null",
			transactions{txn(0, 1, single(1, 50)), txn(2, 3, null(1))},
			isolation.StrictSerializable, checker.Valid,
		},
		{
			"split appends",
			transactions{txn(0, 1, app(1, 1), app(1, 2)), txn(2, 3, r(1, 2))},
			isolation.ReadCommitted, checker.Valid,
		},
		{
			"several unread appends of one transaction",
			transactions{txn(0, 1, r(1), app(1, 1), app(1, 2), app(1, 3)), txn(2, 3, app(1, 4))},
			isolation.Serializable, checker.Valid,
		},
		{
			"own write missed",
			transactions{txn(0, 9, r(1)), txn(1, 9, w(1, 1), r(1))},
			isolation.ReadCommitted, checker.Valid,
		},
		{
			"read after the own write",
			transactions{txn(0, 9, w(1, 1), r(1, 2)), txn(1, 9, r(1, 1), w(1, 2))},
			isolation.ReadCommitted, checker.Valid,
		},
		{
			"a list that is read twice",
			transactions{txn(0, 9, app(1, 1)), txn(1, 9, empty(1), r(1, 1))},
			"read-atomic", checker.Invalid,
		},
		{
			"future read of a list",
			transactions{txn(0, 1, r(1, 1), app(1, 1))},
			isolation.ReadCommitted, checker.Invalid,
		},
		{
			"phantom in the longest list, and then in a shorter one",
			transactions{txn(0, 1, app(1, 1)), txn(2, 3, r(1, 1, 5)), txn(4, 5, r(1, 5))},
			isolation.ReadCommitted, checker.Unknown,
		},
		{
			"real time orders no versions",
			transactions{txn(0, 1, w(1, 1)), txn(2, 3, w(1, 2)), txn(4, 5, r(1, 1))},
			isolation.StrictSerializable, checker.Valid,
		},
	} {
		c := isolation.Checker{Models: []isolation.Model{test.model}, LikeElle: true}
		if got := c.Check(test.transactions); got.Verdict != test.want {
			t.Errorf("%s: %+v", test.name, got)
		}
	}
}
