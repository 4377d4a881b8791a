//go:build unix

package isolation_test

import (
	"cmp"
	"runtime"
	"syscall"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/testkit/short"
)

// sizes describes large histories. The first four resemble those of Maelstrom's generator. In the
// last two, all transactions use one key and read nothing, so each has an rw edge to every other.
var sizes = []struct {
	name      string
	model     isolation.Model
	registers bool
	blind     bool
	want      checker.Verdict
}{
	{"strict lists", isolation.StrictSerializable, false, false, checker.Valid},
	{"strict registers", isolation.StrictSerializable, true, false, checker.Valid},
	{"unisolated lists", "", false, false, checker.Invalid},
	{"unisolated registers", "", true, false, checker.Invalid},
	{"blind lists", "", false, true, checker.Invalid},
	{"blind registers", "", true, true, checker.Invalid},
}

func large(
	model isolation.Model, registers, blind bool,
) (all transactions, c isolation.Checker) {
	c.Models = []isolation.Model{isolation.StrictSerializable}
	s := newStore(model, registers, 1)
	size := cmp.Or(*sizeFlag, short.Runs(20_000))
	if !blind {
		s.keys, s.writes = 10, 16
		all, c.Last = s.run(size)
		return all, c
	}
	for i := range size {
		write := map[bool]isolation.MicroOp{false: app(1, i), true: w(1, i)}[registers]
		all = append(all, txn(2*i, 2*i+9, r(1), write))
	}
	return all, c
}

// A history of 100,000 transactions, isolated or not, takes less than 5 s and 1 GB.
func TestLargeHistories(t *testing.T) {
	for _, test := range sizes {
		t.Run(test.name, func(t *testing.T) {
			all, c := large(test.model, test.registers, test.blind)
			start := cpuTime()
			got := c.Check(all)
			took := cpuTime() - start
			var memory runtime.MemStats
			runtime.ReadMemStats(&memory)
			t.Logf("%v, %d MB, %v", took, memory.HeapSys>>20, got.Counts)
			if got.Verdict != test.want {
				t.Errorf("%s", got.Verdict)
			}
			if took > 5*time.Second || memory.HeapSys > 1<<30 {
				t.Errorf("it took %v, and there are %d MB", took, memory.HeapSys>>20)
			}
		})
	}
}

// cpuTime returns the CPU time of this process. Unlike wall-clock time, it does not depend on
// the load of the machine.
func cpuTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		panic(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func BenchmarkCheck(b *testing.B) {
	for _, test := range sizes {
		b.Run(test.name, func(b *testing.B) {
			all, c := large(test.model, test.registers, test.blind)
			b.ReportAllocs()
			for b.Loop() {
				c.Check(all)
			}
		})
	}
}
