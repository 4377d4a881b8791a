package kafka

import (
	"encoding/json"

	"maelraft/internal/bench/workload"
)

// Help documents the requests that a node must handle.
func (w *Workload) Help() workload.Help {
	return workload.Help{
		About: "Nodes replicate append-only logs, one for each key.",
		Requests: []workload.Request{
			{
				Type: "send", Means: "Append \"msg\" to the key's log and return its offset. " +
					"Offsets must increase, and may have gaps.",
				Answer: workload.Fields{"offset": 0},
			},
			{
				Type: "list_committed_offsets", Means: "Return the committed offset of each key. " +
					"Omit keys that have none.",
				Answer: workload.Fields{"offsets": map[string]int{}},
			},
			{
				Type: "poll", Means: "Return each key's messages from the given offset on, in " +
					"order, as [offset, message] pairs. You may return only the first few, but " +
					"must not skip any. Omit keys without messages: [] can make Maelstrom's own " +
					"analysis give up.",
				Answer: workload.Fields{"msgs": map[string][][]int{"9": {{0, 1}}}},
			},
			{
				Type: "commit_offsets", Means: "Store these offsets as the keys' committed " +
					"offsets. All clients share them.",
			},
		},
		Examples: []workload.Operation{
			&Send{Key: "9", Message: json.RawMessage("1")}, &Assign{[]string{"9"}}, &Poll{},
		},
	}
}
