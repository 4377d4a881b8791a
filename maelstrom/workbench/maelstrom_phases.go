package workbench

import (
	"slices"

	"maelraft/maelstrom/workbench/workload"
	"maelraft/maelstrom/workbench/workload/kafka"
)

// withMaelstromFinals replaces the final phase of a workload with the one that Maelstrom has.
func withMaelstromFinals(name string, p profile) profile {
	switch name {
	case "txn-list-append", "txn-rw-register":
		p.Workload = withoutFinals{p.Workload}
	case "kafka":
		p.Workload = finalPolls{p.Workload}
	}
	return p
}

// finalReadPerThread reports whether each thread ends the test with one read that is not retried.
// Only kafka's final polls are retried in Maelstrom.
func (o Options) finalReadPerThread() bool { return o.dropIn && o.Workload != "kafka" }

// withoutFinals is a workload that ends with its load.
type withoutFinals struct{ workload.Workload }

func (withoutFinals) Final() []workload.Operation { return nil }

// finalPolls is kafka without the final requests for committed offsets.
type finalPolls struct{ workload.Workload }

func (w finalPolls) Final() []workload.Operation {
	return slices.DeleteFunc(w.Workload.Final(), func(o workload.Operation) bool {
		_, lists := o.(*kafka.ListCommitted)
		return lists
	})
}
