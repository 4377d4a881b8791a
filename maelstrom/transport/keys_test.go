package transport

import (
	"testing"

	"maelraft/kv"
)

// Each workload has its keys in another place. They reach the cluster with the test's prefix, and
// come back without it.
func TestKeysOfATest(t *testing.T) {
	t.Parallel()
	for here, there := range map[string]string{
		`{"type":"cas","key":0,"from":0,"to":0}`:             `{"type":"cas","key":990,"from":0,"to":0}`,
		`{"type":"read","key":"a\"1"}`:                       `{"type":"read","key":"99a\"1"}`,
		`{"type":"read","key":null}`:                         `{"type":"read","key":null}`,
		`{"type":"read","key":-1}`:                           `{"type":"read","key":-1}`,
		`{"type":"read"}`:                                    `{"type":"read"}`,
		`{"type":"txn","txn":[["r",1,null],["w",2,2],[]]}`:   `{"type":"txn","txn":[["r",991,null],["w",992,2],[]]}`,
		`{"type":"send","key":"1","msg":1}`:                  `{"type":"send","key":"991","msg":1}`,
		`{"type":"poll","offsets":{"1":1,"99":2}}`:           `{"type":"poll","offsets":{"991":1,"9999":2}}`,
		`{"type":"poll_ok","msgs":{"1":[[0,1]]}}`:            `{"type":"poll_ok","msgs":{"991":[[0,1]]}}`,
		`{"type":"list_committed_offsets","keys":["1","2"]}`: `{"type":"list_committed_offsets","keys":["991","992"]}`,
	} {
		if here != there && !hasKeys(split([]byte(here))) {
			t.Errorf("%s would be forwarded as it is", here)
		}
		sent := renameKeys(split([]byte(here)), toCluster("99"))
		back := renameKeys(sent, fromCluster("99")).Text()
		if !isValue(sent.Text(), there) || !isValue(back, here) {
			t.Errorf("%s becomes %s, and then %s", here, sent.Text(), back)
		}
	}
}

func isValue(text []byte, want string) bool {
	got, errGot := kv.ParseValue(text)
	wanted, errWanted := kv.ParseValue([]byte(want))
	return errGot == nil && errWanted == nil && got.Equal(wanted)
}
