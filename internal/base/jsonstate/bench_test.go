package jsonstate_test

import (
	"encoding/json"
	"fmt"
	"strconv"
	"testing"

	"maelraft/internal/base/jsonstate"
)

// BenchmarkState compares the library with the methods that a user would write.
func BenchmarkState(b *testing.B) {
	type order struct {
		Customer string
		Lines    []int
	}
	type shop struct{ Orders map[string]*order }
	for _, size := range []int{10, 100_000} {
		m := &shop{map[string]*order{}}
		state, _ := jsonstate.Of(m)
		for i := range size {
			m.Orders[strconv.Itoa(i)] = &order{fmt.Sprint("customer", i), []int{i, 1}}
		}
		text, _ := json.Marshal(m)
		run := func(name string, f func() error) {
			b.Run(fmt.Sprintf("%d orders/%s", size, name), func(b *testing.B) {
				for b.Loop() {
					if err := f(); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
		run("Snapshot", func() error { _, err := state.Snapshot(); return err })
		run("json.Marshal", func() error { _, err := json.Marshal(m); return err })
		run("Restore", func() error { return state.Restore(text) })
		run("json.Unmarshal", func() error { return json.Unmarshal(text, &shop{}) })
	}
}
