package session

import (
	"slices"
	"testing"
)

// sorter sorts each command in place, and returns its smallest element.
type sorter struct{}

func (sorter) Apply(c []int) int { slices.Sort(c); return c[0] }
func (sorter) Query([]int) int   { return 0 }

// A retry must not count as another command because Apply has modified the first copy.
func TestRetryOfACommandThatApplyModifies(t *testing.T) {
	m := wrap(t, sorter{}, func(c []int) uint64 { return uint64(c[0]) }, Limits{})
	first := m.Apply(1, Command[[]int]{Client: "c", ID: 1, Op: []int{3, 2}})
	retry := m.Apply(2, Command[[]int]{Client: "c", ID: 1, Op: []int{3, 2}})
	if want := (Result[int]{Executed, 2}); first != want || retry != want {
		t.Errorf("got %v and %v, want %v twice", first, retry, want)
	}
}
