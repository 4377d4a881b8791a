package workbench

import (
	"maelraft/maelstrom/workbench/workload"
	"maelraft/maelstrom/workbench/workload/kafka"
)

// withMaelstromPhases replaces the phases of a workload with those that Maelstrom has.
func withMaelstromPhases(o Options, threads int, p profile) profile {
	switch o.Workload {
	case "txn-list-append", "txn-rw-register":
		p.Workload = withoutFinals{p.Workload}
	case "kafka":
		p.Workload = kafka.NewMaelstrom(kafka.New(o.KeyCount, o.MaxWritesPerKey), threads, o.gap())
	}
	return p
}

// withoutFinals is a workload that ends with its load.
type withoutFinals struct{ workload.Workload }

func (withoutFinals) Final() []workload.Operation { return nil }
