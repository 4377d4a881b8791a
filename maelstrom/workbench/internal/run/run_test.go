package run

import (
	"testing"

	"maelraft/maelstrom/workbench/internal/judge"
	"maelraft/maelstrom/workbench/internal/options"
	"maelraft/maelstrom/workbench/load"
)

// Transactions end with the load. Kafka and lin-kv are scheduled as in Maelstrom.
func TestMaelstromFinalOperations(t *testing.T) {
	for _, name := range []string{"txn-list-append", "txn-rw-register", "kafka", "lin-kv"} {
		o := options.Request{Flags: options.Default()}
		o.Workload, o.Added.AsMaelstrom = name, true
		b := &bench{Evidence: judge.Evidence{Test: o.Preview()}}
		b.workload = b.Test.Load.New()
		w := b.loadWorkload()
		_, scripted := w.(load.Scripted)
		_, shared := w.(load.Shared)
		hasFinals := len(w.Final()) > 0
		if hasFinals != (name == "kafka") || scripted != hasFinals || shared != (name == "lin-kv") {
			t.Errorf("%s: finals %v, scripted %v, shared %v", name, hasFinals, scripted, shared)
		}
	}
}
