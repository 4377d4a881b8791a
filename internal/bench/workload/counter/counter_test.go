package counter_test

import (
	"context"
	"errors"
	"testing"

	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/counter"
)

// Maelstrom accepts null for an empty list, but not for a number.
func TestNullValueIsMalformed(t *testing.T) {
	t.Parallel()
	null := func(context.Context, []byte) ([]byte, error) {
		return []byte(`{"type":"read_ok","in_reply_to":1,"value":null}`), nil
	}
	for _, lenient := range []bool{false, true} {
		client := workload.NewClient("n0", null)
		client.Lenient = lenient
		bad := (*workload.Malformed)(nil)
		if err := (&counter.Read{}).Invoke(t.Context(), client); !errors.As(err, &bad) {
			t.Errorf("lenient %v: %v", lenient, err)
		}
	}
}
