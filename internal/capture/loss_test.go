package capture

import (
	"container/list"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// afterWrite does what a replica does after each write.
func afterWrite(s *Source) error {
	if !s.ShouldProbe(1) {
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

// stub has any state, and a Snapshot that writes none of it.
type stub[S any] struct {
	state    S
	calls    int
	snapshot string
}

func (s *stub[S]) Snapshot() []byte   { return []byte(strings.TrimSuffix(s.snapshot, "x")) }
func (*stub[S]) Restore([]byte) error { return nil }

func stubErr[S any](initial S, snapshot string, write func(*S)) error {
	s := &stub[S]{state: initial, snapshot: snapshot}
	source := Of(s)
	write(&s.state)
	s.calls++
	return afterWrite(source)
}

func TestStubFailsIfTheMachineHasData(t *testing.T) {
	type ring struct{ next *ring }
	for _, blank := range []string{"", "{}\n", "null", "[]"} {
		wantLoss(t, "a map", stubErr(map[int]int{}, blank, func(m *map[int]int) { (*m)[1] = 1 }),
			"stub.state")
		wantLoss(t, "an empty map", stubErr(map[int]int{}, blank, func(*map[int]int) {}), "")
		wantLoss(t, "a setting", stubErr([]int{1}, blank, func(*[]int) {}), "")
		wantLoss(t, "a number", stubErr(0.0, blank, func(n *float64) { *n = math.NaN() }),
			"stub.calls, stub.state")
		wantLoss(t, "a list", stubErr(list.New(), blank, func(l **list.List) { (*l).PushBack(1) }),
			"stub.calls, stub.state.len")
		wantLoss(t, "a cycle", stubErr(&ring{}, blank, func(r **ring) { (*r).next = *r }),
			"stub.calls")
		store := func(m **sync.Map) { (*m).Store(1, 1) }
		wantLoss(t, "a sync.Map", stubErr(&sync.Map{}, blank, store), "stub.state")
		wantLoss(t, "an empty sync.Map", stubErr(&sync.Map{}, blank, func(**sync.Map) {}), "")
		wantLoss(t, "a file", stubErr(os.Stdin, blank, func(**os.File) {}), "stub.calls, stub.state")
	}
}

// queue has a Snapshot that drops the error of a NaN.
type queue struct {
	jobs    []float64
	history []int
	polls   int
}

func (q *queue) Snapshot() []byte   { b, _ := json.Marshal(q.jobs); return b }
func (*queue) Restore([]byte) error { return nil }

func TestBlankSnapshotIsJudgedByWhatSnapshotWrites(t *testing.T) {
	q := &queue{}
	source := Of(q)
	q.history, q.polls = []int{1}, 1
	wantLoss(t, "never filled", afterWrite(source), "")
	q.jobs = []float64{math.NaN()}
	wantLoss(t, "a dropped error", snapshotErr(source), "queue.jobs")
	q.jobs = q.jobs[:0]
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
		if source.ShouldProbe(1) {
			t.Errorf("the memory was read without %s", name)
		}
		mutex.Unlock()
		if !source.ShouldProbe(busyPause + 1) {
			t.Errorf("the memory is not read after %s was unlocked", name)
		}
	}
}

// Each write pays for the check only while it can still find something.
func TestCheckSettles(t *testing.T) {
	h := &stub[[]int]{snapshot: "1"}
	source := Of(h)
	for range 2 {
		h.state = append(h.state, 1)
		wantLoss(t, "own format", afterWrite(source), "")
	}
	if allocs := testing.AllocsPerRun(10, func() { source.ShouldProbe(1) }); allocs > 0 {
		t.Errorf("%v allocations", allocs)
	}
}

func TestTwinThatCannotRestoreProvesNothing(t *testing.T) {
	for name, twin := range map[string]func(){
		"panics": func() { panic("no database") },
		"exits":  runtime.Goexit,
		"hangs":  func() { time.Sleep(time.Hour) },
	} {
		synctest.Test(t, func(t *testing.T) {
			m := wholeShop(plainJSON)
			m.restore = func(*shop, []byte) error { twin(); return nil }
			s := newShop(name, m)
			source, start := Of(s), time.Now()
			sell(s)
			wantLoss(t, name, afterWrite(source), "shop.sorted")
			if took := time.Since(start); took > 2*twinTimeout {
				t.Errorf("%s: the write has waited for %v", name, took)
			}
			time.Sleep(time.Hour)
		})
	}
}

// journal is a machine with a file.
type journal struct {
	Lines []string
	file  *os.File
	count int
}

var journalRestores atomic.Int32

func (j *journal) Snapshot() []byte { return plainJSON.write(j) }

func (j *journal) Restore(b []byte) error {
	journalRestores.Add(1)
	err := json.Unmarshal(b, j)
	j.count = len(j.Lines)
	return err
}

func TestNoTwinRestoresBesideAnOpenFile(t *testing.T) {
	for file, lost := range map[*os.File]string{nil: "", os.Stderr: "", os.Stdin: "journal.count"} {
		j := &journal{file: file}
		source, before := Of(j), journalRestores.Load()
		j.Lines, j.count = []string{"a"}, 1
		wantLoss(t, "a journal", afterWrite(source), lost)
		if isRestored := journalRestores.Load() > before; isRestored != (lost == "") {
			t.Errorf("with the loss of %q, a twin is restored: %t", lost, isRestored)
		}
	}
}

// The race detector is the judge.
func TestOtherGoroutinesMayUseTheMachine(t *testing.T) {
	s := newShop("JSON", wholeShop(plainJSON))
	var others sync.WaitGroup
	others.Go(func() {
		for range 1000 {
			atomic.AddInt64(&s.hits, 0)
			s.shared.Lock()
			s.lastID += 0
			s.shared.Unlock()
		}
	})
	source := Of(s)
	sell(s)
	wantLoss(t, "a sale", afterWrite(source), "")
	others.Wait()
}

func BenchmarkShouldProbe(b *testing.B) {
	s := newShop("JSON", wholeShop(plainJSON))
	source := Of(s)
	sell(s)
	for b.Loop() {
		_ = afterWrite(source)
	}
}

// ticketing has defaults from a constructor, which its Restore calls too.
type ticketing struct {
	Tickets []int
	nextID  int
	isOpen  bool
}

func newTicketing() *ticketing        { return &ticketing{nextID: 1, isOpen: true} }
func (m *ticketing) Snapshot() []byte { return plainJSON.write(m) }

func (m *ticketing) Restore(b []byte) error {
	*m = *newTicketing()
	return json.Unmarshal(b, m)
}

func TestInitialValueIsNotRebuilt(t *testing.T) {
	for lost, write := range map[string]func(*ticketing){
		"ticketing.nextID": func(m *ticketing) { m.nextID++ },
		"ticketing.isOpen": func(m *ticketing) { m.isOpen = false },
	} {
		m := newTicketing()
		source := Of(m)
		m.Tickets = []int{1}
		write(m)
		wantLoss(t, "a constructor", afterWrite(source), lost)
	}
}

// flags writes only those that are set.
type flags map[string]bool

func (flags) Restore([]byte) error { return nil }

func (f flags) Snapshot() (b []byte) {
	for name, isSet := range f {
		if isSet {
			b = append(b, name+";"...)
		}
	}
	return b
}

func TestSnapshotThatSkipsZeroElementsIsNoStub(t *testing.T) {
	f := flags{}
	source := Of(f)
	f["a"] = false
	wantLoss(t, "no flag is set", afterWrite(source), "")
}

// settings has exported fields that are no state, and a snapshot of only its map.
type settings struct {
	Dir, Address string
	values       map[string]string
}

func (s *settings) Snapshot() []byte { return plainJSON.write(s.values) }

func (s *settings) Restore(b []byte) error { panic("the twin lacks the program") }

func TestSnapshotOfAnySizeIsNotTakenForTheMachine(t *testing.T) {
	for size := range 64 {
		s := &settings{}
		source := Of(s)
		s.values = map[string]string{"k": strings.Repeat("v", size)}
		wantLoss(t, fmt.Sprint("size ", size), afterWrite(source), "")
	}
}

// messages has values with the unexported fields that protobuf generates.
type messages map[string]*struct {
	ID            string
	sizeCache     int32
	unknownFields []byte
}

func (m messages) Snapshot() []byte       { return plainJSON.write(m) }
func (m messages) Restore(b []byte) error { return json.Unmarshal(b, &m) }

func TestSizeOfAProtobufMessageIsNoState(t *testing.T) {
	m := messages{}
	source := Of(m)
	if err := m.Restore([]byte(`{"a":{"ID":"a"}}`)); err != nil {
		t.Fatal(err)
	}
	m["a"].sizeCache = 3
	wantLoss(t, "after proto.Marshal", snapshotErr(source), "")
	m["a"].unknownFields = []byte{1}
	wantLoss(t, "with unknown fields", snapshotErr(source), "messages[].unknownFields")
}

// byPath has its state in a file, which it opens for each call.
type byPath struct {
	path    string
	applied int
}

func (m *byPath) Snapshot() []byte {
	file, err := os.OpenFile(m.path, os.O_CREATE, 0o600)
	if err != nil {
		panic(err)
	}
	defer file.Close()
	return written(io.ReadAll(file))
}

func (m *byPath) Restore(b []byte) error { return os.WriteFile(m.path, b, 0o600) }

func TestStoreThatHasBeenEmptiedIsNoStub(t *testing.T) {
	t.Chdir(t.TempDir())
	m := &byPath{path: "state"}
	source := Of(m)
	for _, state := range []string{`{"a":1}`, "{}"} {
		if err := m.Restore([]byte(state)); err != nil {
			t.Fatal(err)
		}
		m.applied++
		wantLoss(t, state, snapshotErr(source), "")
	}
	if files, _ := filepath.Glob("*"); len(files) != 1 {
		t.Errorf("a twin has created a file: %q", files)
	}
}
