package overlay

import (
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
)

// A large message is neither flooded nor copied, and leaves the flood to the next small one.
func TestBulkTakesOnePath(t *testing.T) {
	data := make([]byte, bulkBytes)
	small := raft.Message{Body: raft.ProposeRequest{}}
	status := &raft.Status{Leader: "n2", Reorders: true}
	for _, body := range []any{
		core.AppendRequest{Entries: []raft.Entry{{Command: data[1:]}, {Command: data[:1]}}},
		raft.ProposeRequest{Commands: []raft.Command{{Command: data}}},
		raft.InstallSnapshot{Data: data},
	} {
		o, _ := relayingNode()
		o.copies = newCopies()
		l, now := o.links["n2"], time.Second
		o.routeOf(small, nil, status, l, moment{now, timeout})
		now += 2 * timeout // without a reply
		large := raft.Message{Body: body}
		if r := o.routeOf(large, nil, status, l, moment{now, timeout}); r != directRoute {
			t.Errorf("a large %T takes %+v", body, r)
		}
		if r := o.routeOf(small, nil, status, l, moment{now, timeout}); !r.flood || r.copies == 0 {
			t.Errorf("the small message after a %T takes %+v", body, r)
		}
	}
}
