package diagnosis

import (
	"testing"

	"maelraft/internal/bench/history"
)

func TestEndOfOnePauseLeavesAnother(t *testing.T) {
	t.Parallel()
	r := &run{History: &history.History{Notes: []history.Note{
		{F: "start-pause", Value: []byte(`{"line":1}`)},
		{F: "start-pause", Value: []byte(`{"line":2}`)},
		{F: "stop-pause", Value: []byte(`{"line":2}`)},
	}}}
	later := history.Moment{Index: 5}
	if !r.HaltsNodesDuring(&history.Op{Invoked: later, Returned: later}) {
		t.Error("the first pause is forgotten")
	}
}
