package counter

import (
	"math"
	"math/rand/v2"
	"testing"

	"maelraft/kv"
	"maelraft/kv/internal/machinetest"
)

func TestApply(t *testing.T) {
	n := New()
	for i, step := range []struct {
		command Command
		status  kv.Status
		value   int64
	}{
		{Command{Add, 5}, kv.OK, 5},
		{Command{Add, 0}, kv.OK, 5},
		{Command{"no_such_op", 1}, kv.Invalid, 5},
		{Command{Add, math.MaxInt64 - 4}, Overflow, 5},
		{Command{Add, math.MaxInt64 - 5}, kv.OK, math.MaxInt64},
		{Command{Add, math.MinInt64}, kv.OK, -1},
		{Command{Add, math.MinInt64}, Overflow, -1},
		{Command{Add, math.MinInt64 + 1}, kv.OK, math.MinInt64},
		{Command{Add, -1}, Overflow, math.MinInt64},
	} {
		status := n.Apply(step.command).Status
		if value := n.Query(Command{Op: Read}).Value; status != step.status || value != step.value {
			t.Fatalf("step %d, %+v: status %s, value %d", i, step, status, value)
		}
	}
}

func TestCopiesAgree(t *testing.T) {
	machinetest.Check(t, New, func(random *rand.Rand) Command {
		return Command{[]kv.Op{Add, Add, Read}[random.IntN(3)], int64(random.Uint64())}
	})
}

func FuzzRestore(f *testing.F) {
	machinetest.FuzzRestore(f, New, "-42", "+1", "01", "-0", "1.0", "9223372036854775808")
}
