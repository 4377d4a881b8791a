package workload

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/history"
)

var digits = regexp.MustCompile(`\d+`)

// CommonestFailure returns the first of some failed operations that has their most frequent code,
// and the most frequent text of that code. It also counts those with that error. Texts that differ
// only in their numbers, such as keys or times, are the same.
func CommonestFailure(failed []*history.Op) (op *history.Op, count int) {
	alike := largestGroup(failed, func(o *history.Op) string { return o.Code.String() })
	alike = largestGroup(alike, func(o *history.Op) string {
		return digits.ReplaceAllString(o.Text, "")
	})
	if len(alike) == 0 {
		return nil, 0
	}
	return alike[0], len(alike)
}

// largestGroup returns the operations with the most frequent key. In a tie, the earliest key wins.
func largestGroup(ops []*history.Op, keyOf func(*history.Op) string) (largest []*history.Op) {
	groups := map[string][]*history.Op{}
	for _, o := range ops {
		key := keyOf(o)
		groups[key] = append(groups[key], o)
	}
	for _, o := range ops {
		if group := groups[keyOf(o)]; len(group) > len(largest) {
			largest = group
		}
	}
	return largest
}

// Trouble describes a failed operation for the author of a node: the request, and the node's reply
// or the lack of one.
func Trouble(op *history.Op) string {
	asked := request(op.Operation)
	switch op.Code {
	case history.Timeout:
		limit := "in time" // setup operations all have the time 0
		if waited := (op.Returned.Time - op.Invoked.Time).Round(100 * time.Millisecond); waited > 0 {
			limit = "within " + waited.String()
		}
		return fmt.Sprintf("%s did not answer %s %s", op.Node, asked, limit)
	case history.Stopped:
		return fmt.Sprintf("the test ended before %s answered %s", op.Node, asked)
	}
	text := fmt.Sprintf("%s answered %s with %v", op.Node, asked, op.Code)
	if op.Text != "" {
		text += ": " + op.Text
	}
	return text
}

// maxShown is how many bytes of a request are shown.
const maxShown = 200

// request formats the first request of an operation, without its msg_id.
func request(o history.Operation) string {
	shown := "a " + o.Entry().F
	again, ok := o.(Operation)
	if !ok {
		return shown
	}
	sent := false
	client := NewClient("", func(_ context.Context, body []byte) ([]byte, error) {
		var fields map[string]json.RawMessage
		if !sent && json.Unmarshal(body, &fields) == nil {
			delete(fields, "msg_id")
			body, _ = json.Marshal(fields) // cannot fail: fields was decoded from JSON
			shown, sent = Readable(body), true
		}
		return nil, context.Canceled
	})
	_ = again.Invoke(context.Background(), client) // always fails; only the request is needed
	return printable.Shorten(shown, maxShown, "...")
}
