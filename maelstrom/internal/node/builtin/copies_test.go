package builtin

import (
	"slices"
	"testing"

	"maelraft/maelstrom/service"
	"maelraft/maelstrom/service/servicetest"
)

func TestCopiesAgree(t *testing.T) {
	checked := []string{
		checkCopies(t, LinKV(),
			`{"type":"write","key":1,"value":{"b":1.50,"a":"<"}}`,
			`{"type":"write","key":"x","value":null}`,
			`{"type":"cas","key":1.0,"from":{"a":"<","b":1.5},"to":2}`,
			`{"type":"cas","key":[],"from":1,"to":2,"create_if_not_exists":true}`,
			`{"type":"read","key":1}`,
			`{"type":"set_limit","bytes":100}`,
			`{"type":"delete","key":"x"}`),
		checkCopies(t, Broadcast(),
			`{"type":"broadcast","message":1}`, `{"type":"broadcast","message":"a"}`,
			`{"type":"broadcast","message":1.0}`, `{"type":"read"}`),
		checkCopies(t, GSet(),
			`{"type":"add","element":{"b":1,"a":2}}`, `{"type":"add","element":{"a":2,"b":1}}`,
			`{"type":"add","element":3}`, `{"type":"read"}`),
		checkCopies(t, GCounter(),
			`{"type":"add","delta":2}`, `{"type":"add","delta":9223372036854775807}`,
			`{"type":"read"}`),
		checkCopies(t, PNCounter(),
			`{"type":"add","delta":2}`, `{"type":"add","delta":-5}`, `{"type":"read"}`),
		checkCopies(t, Kafka(),
			`{"type":"send","key":"a","msg":1}`, `{"type":"send","key":"b","msg":[2]}`,
			`{"type":"poll","offsets":{"a":0,"b":0}}`,
			`{"type":"commit_offsets","offsets":{"a":1,"b":0}}`,
			`{"type":"list_committed_offsets","keys":["a","b"]}`),
		checkCopies(t, TxnListAppend(),
			`{"type":"txn","txn":[["append",1,1],["r",2,null]]}`,
			`{"type":"txn","txn":[["append",2,"a"],["append",1,2],["r",1,null]]}`),
		checkCopies(t, TxnRWRegister(),
			`{"type":"txn","txn":[["w",1,1],["r",2,null]]}`,
			`{"type":"txn","txn":[["r",1,null],["w",2,"a"],["w",1,2]]}`),
	}
	stateless := []string{Echo().Name, UniqueIDs().Name}
	all := slices.Sorted(slices.Values(append(checked, stateless...)))
	if !slices.Equal(all, Names()) {
		t.Errorf("this test knows the services %v, but there are %v", all, Names())
	}
}

// checkCopies returns the name of the service.
func checkCopies[C, R any](t *testing.T, s service.Service[C, R], requests ...string) string {
	t.Run(s.Name, func(t *testing.T) { servicetest.Check(t, s, requests...) })
	return s.Name
}
