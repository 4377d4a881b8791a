package counter

import (
	"math/rand/v2"
	"testing"
)

func TestAddsDoNotCancelOutUnderKills(t *testing.T) {
	w, draws := New(true).ForKills(), rand.New(rand.NewPCG(1, 0))
	for range 200 {
		if add, ok := w.Next(draws).(*Add); ok {
			if add.Delta == 0 || (add.Delta < 0 && add.Delta > -decrementUnit) {
				t.Fatalf("the delta is %d", add.Delta)
			}
		}
	}
}
