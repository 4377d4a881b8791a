package servicetest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"maelraft/internal/testkit/testseed"
	"maelraft/maelstrom/service"
	"maelraft/raft/session"
)

var requests = []string{
	`{"type":"put","key":"a","data":"QUFB"}`,
	`{"type":"ping"}`,
	`{"type":"put","key":"b","data":"QkJC"}`,
	`{"type":"list"}`,
	`{"type":"put","key":"c","data":"Q0ND"}`,
	`{"type":"drop","key":"a"}`,
}

// requireFinding checks that a service fails with a message that has some texts, and that fits on a
// screen below the indentation of go test.
func requireFinding(t *testing.T, s testService, requests []string, texts ...string) {
	t.Helper()
	err := check(t, s, requests)
	if err == nil {
		t.Fatal("no finding")
	}
	t.Log("\n", err)
	for _, text := range texts {
		if !strings.Contains(err.Error(), text) {
			t.Errorf("the finding lacks %q", text)
		}
	}
	lines := strings.Split(err.Error(), "\n")
	if len(lines) > 10 || slices.ContainsFunc(lines, func(l string) bool { return len(l) > 72 }) {
		t.Error("the finding is too large")
	}
}

// newRandom returns a generator. The copies of a service share it, so they draw different numbers.
func newRandom(t *testing.T) *rand.Rand { return rand.New(rand.NewPCG(testseed.Get(t), 0)) }

type faulty struct {
	name    string
	service testService
	texts   []string
}

func requireFindings(t *testing.T, cases []faulty) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) { requireFinding(t, c.service, requests, c.texts...) })
	}
}

// untagged is correct, but a node cannot tell that its unexported field is no state.
type untagged struct {
	*pool
	reads int
}

func (u *untagged) Query(c command) result     { u.reads++; return u.pool.Query(c) }
func (u *untagged) Restore(state []byte) error { return u.pool.Restore(state) }

// withoutMethods has no Snapshot and Restore, and a field that JSON would omit.
type withoutMethods struct{ writes int }

func (w *withoutMethods) Apply(command) (r result) { w.writes++; return r }
func (w *withoutMethods) Query(command) (r result) { return r }

func TestNodeCouldNotStoreTheState(t *testing.T) {
	type machine = service.Machine[command, result]
	requireFindings(t, []faulty{
		{
			"a failed snapshot",
			serviceOf(func() machine { return &untagged{pool: newPool(hooks{})} }),
			[]string{"a node would keep its log", "reads"},
		},
		{
			"a refused type",
			serviceOf(func() machine { return &withoutMethods{} }),
			[]string{"a node would refuse the machine", "writes"},
		},
	})
}

func TestApplyIsNotDeterministic(t *testing.T) {
	random := newRandom(t)
	var counter int64
	seen, shared := map[string]bool{}, map[string][]byte{}
	onDrop := func(n func(*pool) int64) testService {
		return withApply(func(p *pool, c command, r *result) {
			if c.Type == "drop" {
				r.N = n(p)
			}
		})
	}
	expiry := time.Date(2040, 1, 1, 0, 0, 0, 0, time.UTC)
	digest := with(hooks{})
	digest.Digest = func(command) uint64 { return random.Uint64() }
	requireFindings(t, []faulty{
		{"map order", withApply(func(p *pool, _ command, r *result) {
			for r.Key = range p.Items {
			}
		}), []string{"results of two copies differ", "order of a map", `first copy: {"Key":"`}},
		{
			"random numbers", onDrop(func(*pool) int64 { return random.Int64() }),
			[]string{"at request 6\n" + requests[5], "random numbers"},
		},
		{
			"only in the state",
			withApply(func(p *pool, _ command, _ *result) { p.Count = random.Int64() }),
			[]string{"snapshots of two copies differ at request 1", `"Count":`},
		},
		{
			"nanoseconds", onDrop(func(*pool) int64 { return time.Now().UnixNano() }),
			[]string{"request 6", "reads the clock"},
		},
		{
			"days", onDrop(func(*pool) int64 { return int64(time.Now().YearDay()) }),
			[]string{"request 6", "reads the clock"},
		},
		{"a deadline", withApply(func(p *pool, _ command, _ *result) {
			if time.Now().After(expiry) {
				clear(p.Items)
			}
		}), []string{"request 1", "reads the clock"}},
		{"a timer", with(hooks{new: func(p *pool) {
			var expired atomic.Int64
			time.AfterFunc(30*time.Minute, func() { expired.Store(1) })
			p.hooks.apply = func(_ *pool, _ command, r *result) { r.N = expired.Load() }
		}}), []string{"reads the clock"}},
		{
			"the clock in New", with(hooks{new: func(p *pool) { p.Count = time.Now().Unix() }}),
			[]string{"at the start", "reads the clock"},
		},
		{
			"a global counter", onDrop(func(*pool) int64 { counter++; return counter }),
			[]string{"request 6", "variable outside"},
		},
		{"a global set", withApply(func(_ *pool, c command, r *result) {
			if !seen[c.Key] {
				r.N, seen[c.Key] = 1, true
			}
		}), []string{"request 1", "variable outside it"}},
		{
			"New shares a map", with(hooks{new: func(p *pool) { p.Items = shared }}),
			[]string{"at the start", "New does not"},
		},
		{"digest", digest, []string{"digests of two copies differ at request 1", "Digest depends"}},
	})
}

func TestCommandSharesMemory(t *testing.T) {
	type entry = session.Command[command]
	reused, buffer := with(hooks{}), make([]byte, 0, 16)
	reused.Codec.Decode = func(text []byte) (e entry, err error) {
		err = json.Unmarshal(text, &e)
		e.Op.Data = append(buffer, e.Op.Data...)
		return e, err
	}
	inPlace := withApply(func(_ *pool, c command, _ *result) { c.Data[0]++ })
	inPlace.Codec.Decode = func(text []byte) (e entry, err error) {
		err = json.Unmarshal(text, &e)
		e.Op.Data = text[2:4]
		return e, err
	}
	broken := with(hooks{})
	broken.Codec.Decode = func([]byte) (e entry, err error) { return e, errors.New("bad version") }
	requireFindings(t, []faulty{
		{"reused buffer", reused, []string{"request 1", "Codec.Decode reuses"}},
		{"write to the entry", inPlace, []string{"Apply changes the log at request 1"}},
		{"unreadable", broken, []string{"Codec.Decode fails at request 1", "bad version"}},
	})
}

func TestSnapshotIsWrong(t *testing.T) {
	count := func(p *pool, _ command, _ *result) { p.hidden++ }
	whenFull := func(snapshot func() []byte) testService {
		return with(hooks{snapshot: func(p *pool) []byte {
			if len(p.Items) == 3 {
				return snapshot()
			}
			return marshal(p)
		}})
	}
	requireFindings(t, []faulty{
		{"field shows in a write", withApply(func(p *pool, c command, r *result) {
			if p.hidden++; c.Type == "drop" {
				r.N = p.hidden
			}
		}), []string{"results of two copies differ at request 6", "unexported"}},
		{
			"field shows in a read",
			with(hooks{apply: count, query: func(p *pool, r *result) { r.N = p.hidden }}),
			[]string{"results of two copies differ at request 4", "unexported"},
		},
		{"field shows in another order", withApply(func(p *pool, c command, r *result) {
			if r.N = p.hidden; c.Type == "drop" {
				p.hidden = 1
			}
		}), []string{"Order of the requests: ", "unexported"}},
		{
			"empty", whenFull(func() []byte { return nil }),
			[]string{"Snapshot returns no bytes at request 5"},
		},
		{
			"panic", whenFull(func() []byte { return marshal(func() {}) }),
			[]string{"Snapshot panics at request 5", "unsupported type", "at machines_test.go:"},
		},
		{"map order", with(hooks{snapshot: func(p *pool) []byte {
			return marshal(slices.Collect(maps.Keys(p.Items)))
		}}), []string{"other bytes for the same state"}},
		{"changes the state", with(hooks{
			snapshot: func(p *pool) []byte { p.hidden = 1; return marshal(p) },
			apply:    func(p *pool, _ command, r *result) { r.N = p.hidden },
		}), []string{"Snapshot changes the state"}},
		{"constant", with(hooks{
			snapshot: func(*pool) []byte { return []byte(`{"Items":{}}`) },
			query:    func(_ *pool, r *result) { r.Keys = nil },
		}), []string{"no request changes the snapshot"}},
	})
}

func TestRestoreIsWrong(t *testing.T) {
	requireFindings(t, []faulty{
		{
			"merges",
			with(hooks{restore: func(p *pool, b []byte) error { return json.Unmarshal(b, p) }}),
			[]string{"Restore keeps a part of the old state"},
		},
		{"keeps the bytes", with(hooks{restore: func(p *pool, b []byte) error {
			err := p.replace(b)
			p.raw = b[:1]
			return err
		}, query: func(p *pool, r *result) {
			r.N = int64(bytes.Count(p.raw, []byte{0}))
		}}), []string{"Restore keeps the bytes"}},
		{
			"fails", with(hooks{restore: func(*pool, []byte) error { return io.EOF }}),
			[]string{"Restore rejects the snapshot", "EOF"},
		},
		{"leaves a nil map", with(hooks{restore: func(p *pool, b []byte) error {
			err := p.replace(b)
			if len(p.Items) == 0 {
				p.Items = nil
			}
			return err
		}, snapshot: func(p *pool) []byte {
			items := map[string][]byte{}
			maps.Copy(items, p.Items)
			return marshal(pool{Items: items})
		}}), []string{"Apply panics at request 1", "nil map", "at machines_test.go:", "restored"}},
	})
}

func TestCaptureIsWrong(t *testing.T) {
	requireFindings(t, []faulty{
		{"Capture sees later writes", withCapture(func(p *pool) func([]byte) []byte {
			return func(to []byte) []byte { return append(to, marshal(p)...) }
		}), []string{"Capture disagrees with Snapshot", "later writes"}},
		{"Capture does not append", withCapture(func(p *pool) func([]byte) []byte {
			return func([]byte) []byte { return marshal(p) }
		}), []string{"does not append"}},
		{
			"CaptureStream sees later writes",
			withStream(func(p *pool) any { return p }, restoreAll),
			[]string{"CaptureStream disagrees with Snapshot", "later writes"},
		},
		{
			"CaptureStream disagrees",
			withStream(func(p *pool) any { return p.keys() }, restoreAll),
			[]string{"encode the state differently", "CaptureStream: null"},
		},
		{"RestoreStream merges", withStream(freezeCopy, func(p *pool, r io.Reader) error {
			return json.NewDecoder(r).Decode(p)
		}), []string{"RestoreStream keeps a part"}},
		{"RestoreStream reads once", withStream(freezeCopy, func(p *pool, r io.Reader) error {
			state := make([]byte, 100)
			n, _ := r.Read(state)
			return p.replace(state[:n])
		}), []string{"RestoreStream rejects"}},
	})
}

func TestQueryAndPanics(t *testing.T) {
	requireFindings(t, []faulty{
		{
			"Query changes the snapshot",
			with(hooks{query: func(p *pool, _ *result) { p.Count++ }}),
			[]string{"at request 4", "Query changes the state"},
		},
		{"Query changes a later result", with(hooks{
			query: func(p *pool, _ *result) { p.hidden++ },
			apply: func(p *pool, _ command, r *result) { r.N = p.hidden },
		}), []string{"at request 5", "Query changes the state"}},
		{
			"Apply panics",
			withApply(func(_ *pool, c command, r *result) { r.N = int64(c.Data[0]) }),
			[]string{"Apply panics at request 6", "index out of range", "at servicetest_test.go:"},
		},
	})
}

// A rare event strikes whichever copy is running, and that copy's variation is not its cause.
func TestRareEventIsNotBlamedOnAVariation(t *testing.T) {
	// This is a machine whose Apply goes wrong in some calls, counted from the first Restore.
	afterRestore := func(strikes func(call int) bool) testService {
		calls, isCounting := 0, false
		return with(hooks{
			restore: func(p *pool, b []byte) error { isCounting = true; return p.replace(b) },
			apply: func(_ *pool, _ command, r *result) {
				if !isCounting {
					return
				}
				if calls++; strikes(calls) {
					r.N = 1
				}
			},
		})
	}
	requireFindings(t, []faulty{
		{
			"a control shows it too", afterRestore(func(call int) bool { return call%101 == 1 }),
			[]string{"Apply depends on", "random numbers"},
		},
		{
			"it does not repeat", afterRestore(func(call int) bool { return call == 1 }),
			[]string{"results of two copies differ", "Unknown"},
		},
	})
}

func TestQueryIsBlamedForWhatRestoreKeepsOfIt(t *testing.T) {
	s := with(hooks{
		query: func(p *pool, _ *result) { p.hidden++ },
		apply: func(p *pool, _ command, r *result) { r.N = p.hidden },
		restore: func(p *pool, b []byte) error {
			defer func(hidden int64) { p.hidden = hidden }(p.hidden)
			return p.replace(b)
		},
	})
	// The read is last, so only a copy that runs ahead and is restored serves it before a write.
	requireFinding(t, s, requests[:4], "Query changes the state")
}

func TestExcerptsShowTheDifference(t *testing.T) {
	for _, common := range []string{"\x00", "\xff", "a", "a\x01"} {
		for _, length := range []int{1, 5, 12, 15, 20, 100} {
			end := "first"
			s := with(hooks{snapshot: func(*pool) []byte {
				defer func() { end = "later" }()
				return []byte(strings.Repeat(common, length) + end)
			}})
			requireFinding(t, s, requests, "first\n", "later\n")
		}
	}
}

func TestUselessInputIsRefused(t *testing.T) {
	for want, requests := range map[string][]string{
		"no requests":                       nil,
		"none of the requests is a write":   {`{"type":"list"}`, `{"type":"ping"}`},
		"no request changes the snapshot":   {`{"type":"drop","key":"a"}`},
		`unknown type "pot"`:                {requests[0], `{"type":"pot"}`},
		"no type":                           {`{"key":"a"}`},
		"cannot use request 2":              {requests[0], `{"type":`},
		"the service rejects it: the field": {`{"type":"put","TYPE":"drop"}`},
	} {
		err := check(t, with(hooks{}), requests)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", requests, err, want)
		}
	}
	if err := check(t, serviceOf(nil), requests); err == nil {
		t.Error("a service without New passes")
	}
}

func TestCorrectServicesPass(t *testing.T) {
	random := newRandom(t)
	stamped := withApply(func(p *pool, c command, _ *result) { p.Count = c.Now })
	stamped.Digest = func(c command) uint64 { return uint64(len(c.Key)) }
	stamped.Decode = func(r service.Request) (c command, err error) {
		err = json.Unmarshal(r.Body, &c)
		c.Now = time.Now().UnixNano() + random.Int64N(1000)
		return c, err
	}
	for name, s := range map[string]testService{
		"plain":                  with(hooks{}),
		"Decode reads the clock": stamped,
		"Query has the order of a map": with(hooks{query: func(p *pool, r *result) {
			r.Keys = slices.Collect(maps.Keys(p.Items))
		}}),
		"Query reads the clock": with(hooks{query: func(_ *pool, r *result) {
			r.N = time.Now().Unix()
		}}),
		"Query fills a cache": with(hooks{
			query: func(p *pool, _ *result) { p.raw = marshal(p) },
			apply: func(p *pool, _ command, _ *result) { p.raw = nil },
		}),
		"Apply changes its command": withApply(func(p *pool, c command, _ *result) {
			if len(c.Data) > 0 {
				c.Data[0]++
			}
		}),
		"a goroutine": with(hooks{new: func(*pool) {
			go func() {
				select {
				case <-time.Tick(time.Hour):
				case <-t.Context().Done():
				}
			}()
		}}),
		"Capture": withCapture(func(p *pool) func([]byte) []byte {
			frozen := p.clone()
			return func(to []byte) []byte { return append(to, marshal(frozen)...) }
		}),
		"streams": withStream(freezeCopy, restoreAll),
		"Snapshot reuses a buffer": with(hooks{snapshot: func(p *pool) []byte {
			p.raw = append(slices.Grow(p.raw[:0], 100), marshal(p)...)
			return p.raw
		}}),
		"Capture reuses a buffer": withCapture(func(p *pool) func([]byte) []byte {
			p.raw = append(p.raw[:0], marshal(p)...)
			return func(to []byte) []byte { return append(to, p.raw...) }
		}),
		"zero bytes are a state": with(hooks{
			new:      func(p *pool) { p.Count = 1 },
			apply:    func(p *pool, _ command, _ *result) { p.Count = 0; clear(p.Items) },
			snapshot: func(p *pool) []byte { return make([]byte, p.Count) },
			restore:  func(p *pool, b []byte) error { p.Count = int64(len(b)); return nil },
		}),
	} {
		t.Run(name, func(t *testing.T) { Check(t, s, requests...) })
	}
}

func TestLongFindingIsShortened(t *testing.T) {
	random := newRandom(t)
	var many []string
	for i := range 100 {
		many = append(many, fmt.Sprintf(`{"type":"put","key":"\u001b%0100d"}`, i))
	}
	s := withApply(func(p *pool, _ command, _ *result) {
		if len(p.Items) == 90 {
			p.Count = random.Int64()
		}
	})
	requireFinding(t, s, many, "at request 90", `"Count":`)
}
