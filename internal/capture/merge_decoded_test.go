package capture

import (
	"fmt"
	"maps"
	"os"
	"testing"
)

// withoutTwin is a machine whose tool a twin would lack.
type withoutTwin struct {
	*shop
	file *os.File
}

type streamingWithoutTwin struct {
	streamingShop
	file *os.File
}

// replaceWithoutTwin gives a snapshot to a follower that has some orders.
func replaceWithoutTwin(m methods, streams bool, orders string, snapshot []byte) error {
	follower := newShop("no twin", m)
	follower.stock["a setting"] = order{}
	source := Of(&withoutTwin{follower, os.Stdin})
	if streams {
		source = Of(&streamingWithoutTwin{streamingShop{follower}, os.Stdin})
	}
	withOrders(follower, orders)
	return replace(source, snapshot)
}

// encodingOf returns methods that pass a value to the encoder, and merge into it.
func encodingOf(f format, value func(*shop) any) methods {
	return methods{
		func(s *shop) []byte { return f.write(value(s)) },
		func(s *shop, b []byte) error { return f.read(b, value(s)) },
	}
}

// before returns methods whose Restore first prepares the shop.
func (m methods) before(prepare func(*shop)) methods {
	return methods{m.snapshot, func(s *shop, b []byte) error {
		prepare(s)
		return m.restore(s, b)
	}}
}

func TestMergeIsFoundWithoutATwin(t *testing.T) {
	type saved struct{ All map[string]order }
	all := map[string]methods{
		"a struct for the snapshot": encodingOf(plainJSON, func(s *shop) any {
			return &saved{s.Orders}
		}),
	}
	for name, f := range standardFormats {
		all[name] = encodingOf(f, func(s *shop) any { return s })
		all[name+" of a map"] = encodingOf(f, func(s *shop) any { return &s.Orders })
	}
	for name, merges := range all {
		clears := merges.before(func(s *shop) { clear(s.Orders) })
		renews := merges.before(func(s *shop) { s.Orders = map[string]order{} })
		for _, c := range []struct{ follower, leader, kept string }{
			{"a b", "b c", "shop.Orders"},
			{"a", "", "shop.Orders"},
			{"a", "a b c", ""},
		} {
			snapshot := withOrders(newShop(name, merges), c.leader).Snapshot()
			for _, streams := range []bool{false, true} {
				name := fmt.Sprint(name, c, streams)
				wantMerge(t, name, replaceWithoutTwin(merges, streams, c.follower, snapshot), c.kept)
				wantMerge(t, name, replaceWithoutTwin(clears, streams, c.follower, snapshot), "")
				wantMerge(t, name, replaceWithoutTwin(renews, streams, c.follower, snapshot), "")
			}
		}
	}
}

func TestAnotherVersionIsNoMergeWithoutATwin(t *testing.T) {
	whole := encodingOf(plainJSON, func(s *shop) any { return s })
	for name, prepare := range map[string]func(*shop){
		"clears its map": func(s *shop) { clear(s.Orders) },
		"adds a default": func(s *shop) { s.Orders = maps.Clone(s.stock) },
	} {
		for _, snapshot := range [][]byte{
			withOrders(newShop(name, whole), "b").Snapshot(),
			[]byte(`{"Orders":{"b":{"Item":"b"}},"Removed":1}`),
		} {
			wantMerge(t, name, replaceWithoutTwin(whole.before(prepare), false, "a", snapshot), "")
		}
	}
}
