package run

import (
	"errors"
	"strings"
	"testing"

	"maelraft/internal/base/cli"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/options"
)

// Transactions end with the load. Kafka and lin-kv are scheduled as in Maelstrom.
func TestMaelstromFinalOperations(t *testing.T) {
	for _, name := range []string{"txn-list-append", "txn-rw-register", "kafka", "lin-kv"} {
		var flags options.MaelstromFlags
		line := strings.Fields("--bin node --node-count 1 --concurrency 2 -w " + name)
		_, err := cli.NewParser("test", &flags).Parse(line)
		o, refusal := flags.Request()
		if err = errors.Join(err, refusal); err != nil {
			t.Fatal(err)
		}
		b := &bench{spec: o.Preview()}
		b.workload = b.spec.Load.New()
		w := b.loadWorkload()
		_, scripted := w.(load.Scripted)
		_, shared := w.(load.Shared)
		hasFinals := len(w.Final()) > 0
		if hasFinals != (name == "kafka") || scripted != hasFinals || shared != (name == "lin-kv") {
			t.Errorf("%s: finals %v, scripted %v, shared %v", name, hasFinals, scripted, shared)
		}
	}
}
