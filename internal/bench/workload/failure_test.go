package workload_test

import (
	"testing"
	"time"

	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/broadcast"
)

// The description of a failed operation shows the request as the node received it.
func TestTrouble(t *testing.T) {
	const unanswered = `n0 did not answer {"type":"broadcast","message":7} `
	const late = 5003 * time.Millisecond
	for _, test := range []struct {
		took time.Duration
		code history.Code
		text string
		want string
	}{
		{0, history.Timeout, "", unanswered + "in time"},
		{late, history.Timeout, "", unanswered + "within 5s"},
		{late, history.Unavailable, "later", `n0 answered {"type":"broadcast","message":7} with temporarily-unavailable: later`},
		{late, history.Stopped, "", `the test ended before n0 answered {"type":"broadcast","message":7}`},
	} {
		op := &history.Op{
			Operation: &broadcast.Broadcast{Message: 7}, Node: "n0", Code: test.code, Text: test.text,
			Returned: history.Moment{Time: test.took},
		}
		if got := workload.Trouble(op); got != test.want {
			t.Errorf("%s, want %s", got, test.want)
		}
	}
}
