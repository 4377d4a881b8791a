package replay

import (
	"testing"

	"maelraft/internal/bench/virtual"
)

func TestRetryIsTheSameRequestFromTheSameNode(t *testing.T) {
	const write = `{"type":"write","key":1,"value":2}`
	sent := func(src, dest, body string, deliveredAt ...int) *virtual.Message {
		name := virtual.Name{Src: src, Dest: dest, Type: "write"}
		return &virtual.Message{Name: name, Body: []byte(body), DeliveredAt: deliveredAt}
	}
	request, first := sent("c1", "n0", write, 1), sent("n0", "n1", write)
	for second, want := range map[*virtual.Message]bool{
		sent("n0", "n2", write, 2): true,
		sent("n0", "n2", write):    false,
		sent("n1", "n2", write, 2): false,

		sent("n0", "n1", `{"ops":[{"Op":"write","Key":1,"Value":2}]}`, 2): true,
		sent("n0", "n1", `{"type":"write","key":1,"value":3}`, 2):         false,
		sent("n0", "n1", `{"type":"read_ok","key":1,"value":2}`, 2):       false,
	} {
		if isRetried(request, []*virtual.Message{request, first, second}) != want {
			t.Errorf("%s from %s: want %v", second.Body, second.Src, want)
		}
	}
}
