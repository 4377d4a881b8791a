package services_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"

	"maelraft/internal/bench/cluster/network/services"
	"maelraft/internal/testkit/short"
)

// call is a request in flight. It takes effect at some point between its invocation and its return.
type call struct {
	porcupine.Operation
	at int64
}

// input is a request to the only key. A read has the kind "read".
type input struct {
	kind     string
	from, to int
}

// calls draws concurrent requests of four clients.
func calls(draws *rand.Rand) (all []call) {
	for client := range 4 {
		now := int64(0)
		for range 12 {
			in := input{[]string{"read", "write", "cas"}[draws.IntN(3)], draws.IntN(3), draws.IntN(3)}
			begin := now + 1 + draws.Int64N(10)
			at := begin + 1 + draws.Int64N(10)
			now = at + 1 + draws.Int64N(10)
			op := porcupine.Operation{ClientId: client, Input: in, Call: begin, Return: now}
			all = append(all, call{op, at})
		}
	}
	slices.SortStableFunc(all, func(a, b call) int { return cmp.Compare(a.at, b.at) })
	return all
}

// register is the model of one key. States and outputs are JSON, or "" if the key does not exist.
var register = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, in, out any) (bool, any) {
		i, old, r := in.(input), state.(string), out.(reply)
		to := fmt.Sprint(i.to)
		switch {
		case i.kind == "write":
			return r.Type == "write_ok", to
		case old == "":
			return r.Code == 20, old
		case i.kind == "read":
			return string(r.Value) == old, old
		case old != fmt.Sprint(i.from):
			return r.Code == 22, old
		}
		return r.Type == "cas_ok", to
	},
}

// linearizable counts the seeds whose history of a service could be that of a single register.
func linearizable(t *testing.T, service string, all uint64) (seeds uint64) {
	for seed := range all {
		s := services.New(services.Options{Seed: seed})[service]
		var history []porcupine.Operation
		for _, c := range calls(rand.New(rand.NewPCG(seed, 0))) {
			request, _ := json.Marshal(c.Input.(input).fields())
			c.Output = ask(t, s, fmt.Sprint(c.ClientId), "%s", request[1:len(request)-1])
			history = append(history, c.Operation)
		}
		if porcupine.CheckOperations(register, history) {
			seeds++
		}
	}
	return seeds
}

func (i input) fields() map[string]any {
	return map[string]any{"type": i.kind, "key": "x", "value": i.to, "from": i.from, "to": i.to}
}

func TestOnlyLinKVIsLinearizable(t *testing.T) {
	all := short.Runs[uint64](100)
	if n := linearizable(t, "lin-kv", all); n != all {
		t.Errorf("lin-kv is linearizable in %d runs of %d", n, all)
	}
	for _, weaker := range []string{"seq-kv", "lww-kv"} {
		if n := linearizable(t, weaker, all); n > all/2 {
			t.Errorf("%s is linearizable in %d runs of %d: the test is too weak", weaker, n, all)
		}
	}
}

// Writes have increasing values and go to one of two keys. A read of one key therefore gives a
// lower bound for the client's next read of the other.
func TestSeqKVHasOneOrderForAllKeys(t *testing.T) {
	for seed := range short.Runs[uint64](100) {
		draws := rand.New(rand.NewPCG(seed, 0))
		s := services.New(services.Options{Seed: seed})["seq-kv"]
		var newest [2][]int      // by key, the last write at each moment
		seen := map[string]int{} // by client, the number of the latest write that it knows of
		newest[0], newest[1] = []int{0}, []int{0}
		for range 500 {
			key, client := draws.IntN(2), fmt.Sprint(draws.IntN(4))
			last := len(newest[0]) - 1
			if draws.IntN(2) == 0 {
				seen[client] = last + 1
				newest[key] = append(newest[key], last+1)
				newest[1-key] = append(newest[1-key], newest[1-key][last])
				ask(t, s, client, write, fmt.Sprint(key), last+1)
				continue
			}
			r := ask(t, s, client, read, fmt.Sprint(key))
			got := 0
			_ = json.Unmarshal(r.Value, &got) // nothing has been written yet
			if got < newest[key][seen[client]] {
				t.Fatalf("seed %d: a client that saw write %d then reads %d of key %d", seed, seen[client], got, key)
			}
			seen[client] = max(seen[client], got)
		}
	}
}

// goesBack reports whether a client that starts reading after another client's writes sees the
// value decrease within 20 reads.
func goesBack(t *testing.T, o services.Options, writes int) bool {
	s := services.New(o)["seq-kv"]
	for i := range writes {
		ask(t, s, "writer", write, "x", 1000+i)
	}
	last := ""
	for range 20 {
		r := ask(t, s, "reader", read, "x")
		if string(r.Value) < last {
			return true
		}
		last = string(r.Value)
	}
	return false
}

// In Maelstrom's seq-kv, reads go back in time for one client in five after 40 writes, and for
// almost half after 100. This implementation does so only with Quirks.
func TestTimeGoesBackWithQuirksOnly(t *testing.T) {
	seeds := short.Runs[uint64](200)
	for writes, percent := range map[int]int{20: 0, 40: 19, 100: 46} {
		back := 0
		for seed := range seeds {
			if goesBack(t, services.Options{Seed: seed, Quirks: true}, writes) {
				back++
			}
			if goesBack(t, services.Options{Seed: seed}, writes) {
				t.Fatalf("seed %d: after %d writes a client sees the past again", seed, writes)
			}
		}
		if got := 100 * back / int(seeds); got < percent-10 || got > percent+10 {
			t.Errorf("after %d writes %d%% see the past again, not %d%%", writes, got, percent)
		}
	}
}

// Age counts the writes to the key that a stale read missed.
func TestAgeCountsWritesToTheKey(t *testing.T) {
	fresh, seeds := uint64(0), short.Runs[uint64](1100)
	for seed := range seeds {
		s := services.New(services.Options{Seed: seed})["seq-kv"]
		for i := range 10 {
			ask(t, s, "writer", write, "x", i+1)
		}
		r := ask(t, s, "reader", read, "x")
		value := 0
		_ = json.Unmarshal(r.Value, &value) // it may have read the state before the first write
		if value != 10-r.Age {
			t.Fatalf("seed %d: a read of %d after 10 writes has the age %d", seed, value, r.Age)
		}
		if r.Age == 0 {
			fresh++
		}
	}
	if want := seeds / 11; fresh < want*6/10 || fresh > want*14/10 { // one in eleven states is the newest
		t.Errorf("%d of %d first reads were up to date", fresh, seeds)
	}
}

// A write of the existing value may apply to an old state. A write of a new value never does.
func TestWritingSomethingNewBringsUpToDate(t *testing.T) {
	stale := 0
	for seed := range uint64(100) {
		s := services.New(services.Options{Seed: seed})["seq-kv"]
		ask(t, s, "reader", write, "x", 0)
		for i := range 10 {
			ask(t, s, "writer", write, "x", i+1)
		}
		if r := ask(t, s, "reader", cas, "x", 0, 0); r.Type == "cas_ok" && r.Age == 10 {
			stale++
		}
		ask(t, s, "reader", write, "y", seed)
		if r := ask(t, s, "reader", read, "x"); string(r.Value) != "10" {
			t.Errorf("seed %d: %+v after a write", seed, r)
		}
	}
	if stale == 0 {
		t.Error("no cas from 0 to 0 was applied to an old state")
	}
}

// Even after stale reads, a successful cas has seen the latest value, and a failed cas uses no
// memory.
func TestNoIncrementIsLost(t *testing.T) {
	s := services.New(services.Options{MaxBytes: 10_000})["seq-kv"]
	ask(t, s, "n0", write, "x", 0)
	done := 0
	for i := range 2000 {
		client := fmt.Sprint(i % 3)
		old := 0
		_ = json.Unmarshal(ask(t, s, client, read, "x").Value, &old) // none yet, for some
		switch r := ask(t, s, client, cas, "x", old, old+1); r.Code {
		case 0:
			done++
		case 20, 22:
		default:
			t.Fatalf("increment %d: %+v", i, r)
		}
	}
	ask(t, s, "n0", write, "y", 0) // brings n0 up to date
	if r := ask(t, s, "n0", read, "x"); string(r.Value) != fmt.Sprint(done) || done == 2000 {
		t.Errorf("%s after %d increments", r.Value, done)
	}
}
