package bounded

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

const limit = 512 << 10

// tryFor admits a request of a new client, if that is possible within a time.
func tryFor(t *testing.T, b *Budget, size int, wait time.Duration) (Charge, bool) {
	return b.NewClient().Admit(t.Context(), size, wait)
}

func TestBudgetAdmitsOversizeWorkAlone(t *testing.T) {
	b := NewBudget(limit)
	if !b.TryAcquire(2*limit) || b.TryAcquire(Small+1) {
		t.Error("oversize work is not admitted alone")
	}
	if !b.TryAcquire(Small) {
		t.Error("small work waits for large work")
	}
	if b.Release(2 * limit); !b.TryAcquire(limit) {
		t.Error("the charge has not been released")
	}
}

// However many large requests wait, one of another size is next. A canceled waiter blocks none.
func TestBudgetIsFairBySize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, served := NewBudget(limit), make(chan int, 9)
		wait := func(ctx context.Context, size int) {
			go func() {
				if b.Acquire(ctx, size) {
					served <- size
					time.Sleep(time.Second)
					b.Release(size)
				}
			}()
			synctest.Wait()
		}
		short, cancel := context.WithTimeout(t.Context(), time.Second/2)
		defer cancel()
		for range 4 {
			wait(t.Context(), limit)
		}
		wait(short, limit/2)
		wait(t.Context(), 2*Small)
		time.Sleep(10 * time.Second)
		first, second := <-served, <-served
		if first != limit || second != 2*Small || len(served) != 3 {
			t.Errorf("admitted %d, %d and %d others", first, second, len(served))
		}
		if !b.TryAcquire(limit) {
			t.Error("a charge has leaked")
		}
	})
}

// A client that pipelines tiny requests is limited by their count, and cannot use the reserve.
func TestBudgetReserve(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, admitted := NewBudget(limit), 0
		for greedy := b.NewClient(); ; admitted++ {
			if _, ok := greedy.Admit(t.Context(), 1, time.Second); !ok {
				break
			}
		}
		if _, ok := tryFor(t, b, Small, time.Second); !ok || admitted != 1+limit/MinCharge {
			t.Errorf("one client got %d requests; another is admitted: %v", admitted, ok)
		}
	})
}

// After a request that was too much for the network, the next waits until other replies are on time
// again, or for oversizePause.
func TestBudgetPausesAfterLateOversizeWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewBudget(limit)
		runLate := func(problem string) {
			charge, ok := tryFor(t, b, limit, time.Second)
			if !ok {
				t.Fatal(problem)
			}
			time.Sleep(time.Second)
			charge.Release(0)
		}
		runLate("the first one is not admitted")
		if _, ok := tryFor(t, b, limit, time.Second); ok {
			t.Error("another one is admitted at once")
		}
		time.AfterFunc(time.Second/2, func() {
			charge, _ := tryFor(t, b, 1, 0)
			charge.Release(time.Second)
		})
		runLate("it waits although others are served on time")
		time.Sleep(oversizePause + 1)
		runLate("it waits forever")
	})
}

// While replies are late, the limit halves down to one request. It recovers when they are on time.
func TestBudgetAdaptsToLateReplies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewBudget(limit)
		round := func(size int, lateAfter time.Duration) int {
			var charges []Charge
			for c, ok := tryFor(t, b, size, time.Second); ok; c, ok = tryFor(t, b, size, time.Second) {
				charges = append(charges, c)
			}
			for _, c := range charges {
				c.Release(lateAfter)
			}
			time.Sleep(time.Second)
			return len(charges)
		}
		const size = limit / maxShrink
		for _, want := range []int{16, 8, 4, 2, 1, 1} {
			if n := round(size, 0); n != want {
				t.Errorf("%d requests at a time, want %d", n, want)
			}
		}
		for range 20 {
			round(size, time.Hour)
		}
		if n := round(size, time.Hour); n != 16 {
			t.Errorf("%d requests at a time after the recovery", n)
		}
		if first, second := round(1, 0), round(1, 0); first != second { // as without a leader
			t.Errorf("late tiny requests lowered the limit from %d to %d", first, second)
		}
	})
}

// A client never holds more than it leaves to the others.
func TestClientLeavesMemoryToOthers(t *testing.T) {
	b := NewBudget(limit)
	greedy, second := b.NewClient(), b.NewClient()
	for greedy.Hold(1 << 20) {
	}
	if held := b.Buffered(); !second.Hold(1<<20) || held < MaxBuffered/3 {
		t.Errorf("the first client holds %d bytes, and the second none", held)
	}
	greedy.FreeAll()
	second.FreeAll()
	if held := b.Buffered(); held != 0 {
		t.Errorf("%d bytes have leaked", held)
	}
}

func TestClientBuffersWhenMemoryIsShort(t *testing.T) {
	b := NewBudget(limit)
	b.NewClient().ForceHold(MaxBuffered - 2<<20 + Small)
	first, second := b.NewClient(), b.NewClient()
	if !first.Hold(100) || !first.Hold(1<<20) || second.Hold(1<<20) {
		t.Error("want memory for exactly one large reply")
	}
	b.NewClient().ForceHold(MaxBuffered)
	if !second.Hold(Small) || second.Hold(1) {
		t.Error("want exactly Small bytes for free")
	}
}
