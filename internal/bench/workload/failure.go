package workload

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/history"
)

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
