package node

import (
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/service"
)

type limitedCounter struct{ sizedCounter }

func (*limitedCounter) Limit() int64 { return 100 }

func TestStatusShowsWritesRefusedForTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := counterService(&limitedCounter{})
		s.Reply = func(a, _ addition) (any, error) {
			if a.N > 1 {
				return nil, service.LimitError("no room")
			}
			return nil, service.NewError(service.MalformedRequest, "no room")
		}
		n := newSoleMember(t, s, &memory{})
		n.Start()
		for id, body := range []string{`{"type":"add","N":1}`, `{"type":"add","N":2}`} {
			r := submit(n, "c1", int64(id), body)
			if atLimit := n.describe(n.Status()).AtLimit; r.Code != 12 || r.Text != "no room" ||
				atLimit != (id == 1) {
				t.Errorf("%s: got %+v, and at_limit is %v", body, r, atLimit)
			}
		}
		if submit(n, "c1", 2, `{"type":"add","N":-1}`); n.describe(n.Status()).AtLimit {
			t.Error("the refusal is reported although the state has shrunk")
		}
		submit(n, "c1", 3, `{"type":"add","N":2}`)
		if time.Sleep(refusalLasts); n.describe(n.Status()).AtLimit {
			t.Error("the refusal is still reported")
		}
	})
}
