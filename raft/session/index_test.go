package session

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// plainIndex is the map that an index stands in for.
type plainIndex map[request]*answer[int]

func (p plainIndex) find(r request) *answer[int] { return p[r] }
func (p plainIndex) add(a *answer[int])          { p[a.request] = a }
func (p plainIndex) remove(a *answer[int])       { delete(p, a.request) }

func TestIndexActsLikeAMap(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		x, plain := newIndex[int](), plainIndex{}
		var stored []*answer[int]
		for step := range 1000 {
			// The IDs rise, but overtake each other and recur.
			r := request{fmt.Sprint("c", random.IntN(3)), uint64(step/4 + random.IntN(20))}
			if got, want := x.find(r), plain.find(r); got != want || x.len != len(plain) {
				t.Fatalf("seed %d, step %d: got %v of %d, want %v of %d",
					seed, step, got, x.len, want, len(plain))
			}
			if plain.find(r) == nil {
				a := &answer[int]{request: r}
				x.add(a)
				plain.add(a)
				stored = append(stored, a)
			}
			for len(stored) > random.IntN(300) {
				i := random.IntN(min(len(stored), 10))
				x.remove(stored[i])
				plain.remove(stored[i])
				stored = slices.Delete(stored, i, i+1)
			}
		}
		for _, a := range stored {
			x.remove(a)
		}
		if len(x.lists)+len(x.others)+x.len != 0 {
			t.Fatalf("seed %d: the empty index still holds %+v", seed, x)
		}
	}
}

// BenchmarkIndex does what Apply does for a new request, while 64 clients keep the sessions full.
func BenchmarkIndex(b *testing.B) {
	var names [64]string
	for i := range names {
		names[i] = fmt.Sprint("c", i)
	}
	run := func(b *testing.B, x interface {
		find(request) *answer[int]
		add(*answer[int])
		remove(*answer[int])
	},
	) {
		stored := make([]*answer[int], DefaultAnswers)
		for i := 0; b.Loop(); i++ {
			a := &answer[int]{request: request{names[i%len(names)], uint64(i)}}
			if x.find(a.request) != nil {
				b.Fatal("a new request has an answer")
			}
			x.add(a)
			if oldest := stored[i%len(stored)]; oldest != nil {
				x.remove(oldest)
			}
			stored[i%len(stored)] = a
		}
	}
	b.Run("plain", func(b *testing.B) { run(b, plainIndex{}) })
	b.Run("fast", func(b *testing.B) {
		x := newIndex[int]()
		run(b, &x)
	})
}
