package legacy

import (
	"bytes"
	"encoding/json"
	"math"
	"testing"

	"maelraft/raft"
)

func TestOrdinaryIndicesAreNotMarked(t *testing.T) {
	for _, seen := range []raft.Index{0, 1 << 48, 1 << 52, 1 << 60, math.MaxInt64, math.MaxUint64} {
		if got, marked := Unmark(seen); marked || got != seen {
			t.Errorf("%d is taken for a marked %d", seen, got)
		}
	}
}

// FuzzMarkJSON: the JSON of a session command gets its mark and keeps the rest, and its operation
// alone is left as it is.
func FuzzMarkJSON(f *testing.F) {
	type command struct {
		Client string     `json:"client"`
		ID     uint64     `json:"id"`
		Seen   raft.Index `json:"seen"`
		Op     string     `json:"do"`
	}
	f.Add("c1", uint64(7), "op")
	f.Add(`","id":1,"seen":2,"do":\`, uint64(math.MaxUint64), `{"client":"c","id":1,"seen":2,"do":3}`)
	f.Fuzz(func(t *testing.T, client string, seen uint64, op string) {
		text, _ := json.Marshal(command{client, 1, raft.Index(seen), op})
		want, _ := json.Marshal(command{client, 1, Mark(raft.Index(seen)), op})
		if got := MarkJSON(text); !bytes.Equal(got, want) || !bytes.Equal(MarkJSON(got), want) {
			t.Errorf("got %s, want %s", got, want)
		}
		if other, _ := json.Marshal(op); !bytes.Equal(MarkJSON(other), other) {
			t.Errorf("%s was changed", other)
		}
	})
}
