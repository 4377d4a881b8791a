package isolation_test

import (
	"fmt"
	"testing"

	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/history"
)

// The classification does not depend on the model that is checked. It is proven only if the models
// that it names depend on no order that the history leaves open.
func TestClassification(t *testing.T) {
	for _, test := range []struct {
		name, strongest string
		isProven        bool
		transactions    transactions
	}{
		{"real time orders the writes", "[strict-serializable]", true, transactions{
			txn(0, 1, w(7, 1), w(7, 3)), txn(2, 3, w(7, 2)),
		}},
		{"the writes are concurrent", "[strict-serializable]", false, transactions{
			txn(0, 2, w(7, 1)), txn(1, 3, w(7, 2)),
		}},
		{"only real time orders the writes", "[strong-session-serializable]", false, transactions{
			txn(0, 1, w(7, 1)), txn(2, 3, w(7, 2)), txn(4, 5, r(7)),
		}},
		{"a client orders the writes", "[strong-session-serializable]", true, transactions{
			by(1, txn(0, 1, w(7, 1))), by(1, txn(2, 3, w(7, 2))), txn(4, 5, r(7, 1)),
		}},
		{"serial lists need no order", "[strict-serializable]", true, transactions{
			txn(0, 2, app(7, 1)), txn(1, 3, app(7, 2)),
		}},
		{"no read orders the appends", "[strong-snapshot-isolation]", false, transactions{
			txn(0, 2, r(1), app(2, 1), app(7, 1)), txn(1, 3, r(2), app(1, 1), app(7, 2)),
		}},
		{"a read orders the appends", "[strong-snapshot-isolation]", true, transactions{
			txn(0, 2, r(1), app(2, 1), app(7, 1)), txn(1, 3, r(2), app(1, 1)),
			txn(4, 9, app(7, 2)), txn(5, 8, app(7, 3)), txn(10, 11, r(7, 1, 3, 2)),
		}},
		{"prefix depends on the order", "[prefix]", false, transactions{
			txn(0, 2, r(7), w(7, 1)), txn(1, 3, r(7), w(7, 2)),
		}},
		{"prefix of lists does not", "[prefix]", true, transactions{
			txn(0, 2, r(7), app(7, 1)), txn(1, 3, r(7), app(7, 2)),
		}},
		{"cursor-stability depends on the order", "[cursor-stability]", false, transactions{
			txn(0, 2, w(7, 1), w(8, 1)), txn(1, 3, w(7, 2)), txn(4, 5, r(7, 1), r(8)),
		}},
		{"one of two models depends on it", "[cursor-stability read-atomic]", false, append(
			inferenceNamed("a writer misses the one before its predecessor"), others(2, 9)...,
		)},
		{"read-committed needs no order", "[read-committed]", true, transactions{
			txn(0, 2, r(7), w(7, 1), w(8, 1)), txn(1, 3, r(7), w(7, 2)), txn(4, 5, r(7, 1), r(8)),
		}},
		{"an aborted read", "[read-uncommitted]", true, transactions{
			failed(txn(0, 1, w(7, 1))), txn(2, 3, r(7, 1)),
		}},
		{"a cycle of reads", "[read-uncommitted]", true, transactions{
			txn(0, 3, w(1, 1), r(2, 1)), txn(1, 2, w(2, 1), r(1, 1)),
		}},
		{"reads of a list differ", "[read-uncommitted]", false, transactions{
			txn(0, 5, app(1, 1)), txn(1, 6, app(1, 2)), txn(2, 7, r(1, 1)), txn(3, 8, r(1, 2)),
		}},
		{"a phantom", "[]", false, transactions{txn(0, 1, w(7, 1)), txn(2, 3, r(7, 2))}},
	} {
		for _, model := range isolation.Models() {
			c := isolation.Checker{Models: []isolation.Model{model}}
			_, got := c.CheckAndClassify(test.transactions)
			strongest := fmt.Sprint(got.Strongest)
			if strongest != test.strongest || got.IsProven != test.isProven || !got.IsExact {
				t.Errorf("%s, %s: %+v", test.name, model, got)
				break
			}
		}
	}
}

// classify returns the classification that a check against read-committed gives.
func classify(c isolation.Checker, all transactions) isolation.Classification {
	c.Models = []isolation.Model{isolation.ReadCommitted}
	_, found := c.CheckAndClassify(all)
	return found
}

func TestHistoryWithoutVerdictHasNoClassification(t *testing.T) {
	all := transactions{ended(history.Info, txn(0, 1)), txn(2, 3, r(1, 5))}
	c := isolation.Checker{Models: []isolation.Model{isolation.Serializable}}
	if _, got := c.CheckAndClassify(all); got.Strongest != nil || got.IsExact {
		t.Errorf("%+v", got)
	}
}

func TestRulesOfElleProveNothing(t *testing.T) {
	c := isolation.Checker{Models: []isolation.Model{isolation.StrictSerializable}, LikeElle: true}
	_, got := c.CheckAndClassify(transactions{txn(0, 1, w(7, 1)), txn(2, 3, r(7, 1))})
	if got.IsProven {
		t.Errorf("%+v", got)
	}
}
