package builtin

import (
	"testing"

	"maelraft/kv/logs"
	"maelraft/kv/set"
	"maelraft/kv/txn"
	"maelraft/raft"
)

func TestDigestIgnoresSpelling(t *testing.T) {
	of := func(text string) uint64 {
		return GSet().Digest(set.Command{Op: set.Add, Element: linKVValue(text)})
	}
	if of(`{"a":1.5,"b":"<"}`) != of(`{"b":"\u003c","a":1.50}`) {
		t.Error("two spellings of one element have different digests")
	}
	if of(`1`) == of(`2`) {
		t.Error("two elements have the same digest")
	}
}

func TestFullStateFitsIntoSnapshot(t *testing.T) {
	const (
		longestEscape = 6         // a control character in a key of a log becomes \u0000
		sessions      = 256 << 20 // more than their names and results can take
	)
	for _, limit := range []int64{set.MaxBytes, logs.MaxBytes, txn.MaxBytes} {
		if longestEscape*limit+sessions > raft.MaxStateBytes {
			t.Errorf("a state of %d bytes can exceed raft.MaxStateBytes", limit)
		}
	}
}
