package rwregister_test

import (
	"maelraft/maelstrom/workbench/checker/isolation"
	"maelraft/maelstrom/workbench/workload"
	"maelraft/maelstrom/workbench/workload/rwregister"
	"maelraft/maelstrom/workbench/workload/txn"
)

// withModel returns a workload that checks against the given model.
func withModel(m isolation.Model) func([]string) workload.Workload {
	return func([]string) workload.Workload {
		o := txn.Defaults()
		o.Models = []isolation.Model{m}
		return rwregister.New(o)
	}
}
