package capture

import (
	"container/list"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"testing"
)

// afterWrite does what a replica does after each write.
func afterWrite(s *Source) error {
	if !s.ShouldProbe(true) {
		return nil
	}
	return s.Probe(true)
}

func snapshotErr(s *Source) error { return s.Begin(true).Write(&Writer{To: io.Discard}) }

// wantLoss requires an error that names exactly these fields, or none if there are none.
func wantLoss(t *testing.T, name string, err error, fields string) {
	t.Helper()
	isRight := err == nil
	if fields != "" {
		isRight = errors.Is(err, ErrLoss) && strings.Contains(err.Error(), " lose "+fields+";")
	}
	if !isRight {
		t.Errorf("%s: want the loss of %q, got %v", name, fields, err)
	}
}

var shopWrites = map[string]func(*shop){
	"":                    func(*shop) {},
	"shop.lastID":         func(s *shop) { s.lastID++ },
	"shop.Totals.refunds": func(s *shop) { s.Totals.refunds++ },
	"shop.stock":          func(s *shop) { s.stock["a"] = order{} },
	"shop.Orders[].price": func(s *shop) { s.Orders["b"] = order{price: 5} },
}

// sell is a write that a snapshot of the whole shop preserves.
func sell(s *shop) {
	id := fmt.Sprint("<", len(s.Orders))
	s.Orders[id], s.sorted = order{Item: "x"}, append(s.sorted, id)
	s.Totals.Sales++
	s.useTools()
}

func TestOmittedFieldIsNamedAtTheWriteThatSetsIt(t *testing.T) {
	for name, f := range standardFormats {
		for lost, write := range shopWrites {
			s := newShop(name, wholeShop(f))
			source := Of(s)
			for range 3 {
				sell(s)
				wantLoss(t, name, afterWrite(source), "")
			}
			write(s)
			wantLoss(t, name, afterWrite(source), lost)
			wantLoss(t, name, snapshotErr(source), lost)
			if len(s.events) != 3 {
				t.Errorf("%s: a twin has used the shop's channel", name)
			}
		}
	}
}

func TestSnapshotFailsWithoutAProbe(t *testing.T) {
	for lost, write := range shopWrites {
		for _, streams := range []bool{false, true} {
			s := newShop("JSON", wholeShop(plainJSON))
			source, want := Of(s), lost
			if streams {
				source = Of(streamingShop{s})
				want = strings.Replace(lost, "shop", "streamingShop.shop", 1)
			}
			sell(s)
			write(s)
			wantLoss(t, fmt.Sprint("streams ", streams), snapshotErr(source), want)
		}
	}
}

// The fields that the machine's own code leaves out are no state, unlike those within what it
// passes to an encoder.
func TestEncodedFieldsAreChecked(t *testing.T) {
	type saved struct {
		Stock  map[string]order
		LastID int
	}
	for name, m := range map[string]methods{
		"one field": {
			func(s *shop) []byte { return plainJSON.write(s.stock) },
			func(s *shop, b []byte) error { s.stock = nil; return json.Unmarshal(b, &s.stock) },
		},
		"one field, gob": {
			func(s *shop) []byte { return plainGob.write(s.stock) },
			func(s *shop, b []byte) error { s.stock = nil; return plainGob.read(b, &s.stock) },
		},
		"a struct for the snapshot": {
			func(s *shop) []byte { return plainJSON.write(saved{s.stock, s.lastID}) },
			func(s *shop, b []byte) error {
				var from saved
				err := json.Unmarshal(b, &from)
				s.stock, s.lastID = from.Stock, from.LastID
				return err
			},
		},
	} {
		s := newShop(name, m)
		source := Of(s)
		s.lastID++
		wantLoss(t, name, afterWrite(source), "")
		s.stock["a"], s.sorted = order{Item: "x"}, []string{"statistics"}
		wantLoss(t, name, afterWrite(source), "")
		wantLoss(t, name, snapshotErr(source), "")
		s.stock["b"] = order{price: 1}
		wantLoss(t, name, afterWrite(source), "shop.stock[].price")
	}
}

func TestLargeStateIsSearchedSeldom(t *testing.T) {
	s := newShop("JSON", wholeShop(plainJSON))
	source := Of(s)
	const orders = 4000
	for i := range orders {
		s.Orders[fmt.Sprint(i)] = order{}
	}
	for range 2 {
		wantLoss(t, "before", afterWrite(source), "")
	}
	s.Orders["0"] = order{price: 1}
	writes := 0
	for ; afterWrite(source) == nil && writes < 10*orders; writes++ {
	}
	if writes < orders/visitsPerWrite || writes > orders {
		t.Errorf("found after %d writes", writes)
	}
}

// holder has any state, and a snapshot that is fixed from outside.
type holder[S any] struct {
	state    S
	calls    int
	snapshot *string `json:"-"`
}

func (h *holder[S]) Snapshot() []byte   { return []byte(*h.snapshot) }
func (*holder[S]) Restore([]byte) error { return nil }

func blankErr[S any](initial S, snapshot string, write func(*S)) error {
	h := &holder[S]{state: initial, snapshot: &snapshot}
	source := Of(h)
	write(&h.state)
	h.calls++
	return afterWrite(source)
}

func TestBlankSnapshotOfAMachineWithData(t *testing.T) {
	type ring struct{ next *ring }
	for _, blank := range []string{"", "{}\n", "null", "[]"} {
		wantLoss(t, "a map", blankErr(map[int]int{}, blank, func(m *map[int]int) { (*m)[1] = 1 }),
			"holder.state")
		wantLoss(t, "an empty map", blankErr(map[int]int{}, blank, func(*map[int]int) {}), "")
		wantLoss(t, "a setting", blankErr([]int{1}, blank, func(*[]int) {}), "")
		wantLoss(t, "a number", blankErr(0.0, blank, func(n *float64) { *n = math.NaN() }),
			"holder.calls, holder.state")
		wantLoss(t, "a list", blankErr(list.New(), blank, func(l **list.List) { (*l).PushBack(1) }),
			"holder.calls, holder.state.len")
		wantLoss(t, "a cycle", blankErr(&ring{}, blank, func(r **ring) { (*r).next = *r }),
			"holder.calls")
	}
}

func TestDrainedStateMayLeaveDataBehind(t *testing.T) {
	type queue struct{ jobs, scratch []int }
	snapshot := "1"
	h := &holder[queue]{snapshot: &snapshot}
	source := Of(h)
	h.state = queue{[]int{1}, []int{1}}
	wantLoss(t, "filled", afterWrite(source), "")
	snapshot = ""
	wantLoss(t, "a dropped error", snapshotErr(source), "holder.state.jobs, holder.state.scratch")
	h.state.jobs = nil
	wantLoss(t, "drained", snapshotErr(source), "")
}

func TestMemoryIsReadUnderTheMachinesMutexes(t *testing.T) {
	s := newShop("JSON", wholeShop(plainJSON))
	source := Of(s)
	s.lastID++
	for name, mutex := range map[string]interface {
		Lock()
		Unlock()
	}{"its own": &s.mu, "a pointer": s.shared} {
		mutex.Lock()
		if source.ShouldProbe(true) {
			t.Errorf("the memory was read without %s", name)
		}
		mutex.Unlock()
	}
	wantLoss(t, "unlocked", afterWrite(source), "shop.lastID")
}

// Each write pays for the check only while it can still find something.
func TestCheckSettles(t *testing.T) {
	snapshot := "1"
	h := &holder[[]int]{snapshot: &snapshot}
	source := Of(h)
	for range 2 {
		h.state = append(h.state, 1)
		wantLoss(t, "own format", afterWrite(source), "")
	}
	if allocs := testing.AllocsPerRun(10, func() { source.ShouldProbe(true) }); allocs > 0 {
		t.Errorf("%v allocations", allocs)
	}
}

func TestMemoryIsReadOncePerBatch(t *testing.T) {
	s := newShop("JSON", wholeShop(plainJSON))
	source := Of(s)
	sell(s)
	if !source.ShouldProbe(false) {
		t.Error("the first write is not looked at")
	}
	wantLoss(t, "the first write", source.Probe(true), "")
	s.lastID++
	if source.ShouldProbe(false) || !source.ShouldProbe(true) {
		t.Error("a later write is not looked at just at the end of its batch")
	}
}

func BenchmarkShouldProbe(b *testing.B) {
	s := newShop("JSON", wholeShop(plainJSON))
	source := Of(s)
	sell(s)
	for b.Loop() {
		_ = afterWrite(source)
	}
}
