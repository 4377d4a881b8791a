package options

import (
	"reflect"
	"testing"
)

func TestOnlyStrictTestsWithKillsChangeTheLoad(t *testing.T) {
	changing := map[string]bool{
		LinKV: true, "txn-rw-register": true, "kafka": true, "g-set": true,
		"g-counter": true, "pn-counter": true, "echo": true, "unique-ids": true,
	}
	for _, name := range Workloads {
		for want, flags := range map[bool][]Flags{
			false: {{}, {Nemesis: "partition,pause"}, {Nemesis: "kill", MaelstromQuirks: true}},
			true:  {{Nemesis: "partition,kill"}},
		} {
			for _, f := range flags {
				o := Request{Flags: Default()}.With(f).With(Flags{Workload: name})
				got := reflect.TypeOf(o.describeLoad(nil).New()) != reflect.TypeOf(o.newWorkload(1))
				if got != (want && changing[name]) {
					t.Errorf("%s with --nemesis %q: the load changes: %t", name, f.Nemesis, got)
				}
			}
		}
	}
}
