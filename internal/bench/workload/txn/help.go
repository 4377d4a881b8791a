package txn

import (
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/workload"
)

// Help documents the requests that a node must handle.
func (w *Workload) Help() workload.Help {
	about := "Nodes store numbers under keys. A transaction reads and writes several keys."
	means := `["r", key, null] reads: replace null with the value, if the key has one. ` +
		`["w", key, value] writes.`
	var before any = 6
	if w.write == isolation.Append {
		about = "Nodes store lists under keys. A transaction reads and appends to several lists."
		means = `["r", key, null] reads: replace null with the list, if the key has one. ` +
			`["append", key, element] appends.`
		before = []int{5, 6}
	}
	transaction := w.empty()
	transaction.MicroOps = []isolation.MicroOp{
		{F: isolation.Read, Key: 3},
		{F: w.write, Key: 3, Value: 7},
	}
	return workload.Help{
		About: about,
		Requests: []workload.Request{{
			Type:  "txn",
			Means: "Apply all micro-operations, or apply none and reply with error 30. " + means,
			Answer: workload.Fields{"txn": []isolation.MicroOp{
				{F: isolation.Read, Key: 3, Value: before}, {F: w.write, Key: 3, Value: 7},
			}},
		}},
		Examples: []workload.Operation{transaction},
	}
}
