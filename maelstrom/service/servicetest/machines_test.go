package servicetest

import (
	"encoding/json"
	"io"
	"maps"
	"slices"

	"maelraft/maelstrom/service"
)

type command struct {
	Type, Key string
	Data      []byte
	Now       int64
}

type result struct {
	Key  string
	Keys []string
	N    int64
}

type testService = service.Service[command, result]

// pool is a correct machine, until a test replaces a part of it with a hook.
type pool struct {
	Items  map[string][]byte
	Count  int64
	hidden int64  `json:"-"`
	raw    []byte `json:"-"`
	hooks  hooks  `json:"-"`
}

type hooks struct {
	new      func(*pool)
	apply    func(*pool, command, *result) // after the correct Apply
	query    func(*pool, *result)          // after the correct Query
	snapshot func(*pool) []byte
	restore  func(*pool, []byte) error
}

func (p *pool) keys() []string { return slices.Sorted(maps.Keys(p.Items)) }

func (p *pool) Apply(c command) (r result) {
	if c.Type == "put" {
		p.Items[c.Key] = c.Data
	} else {
		delete(p.Items, c.Key)
	}
	if p.hooks.apply != nil {
		p.hooks.apply(p, c, &r)
	}
	return r
}

func (p *pool) Query(command) result {
	r := result{Keys: p.keys()}
	if p.hooks.query != nil {
		p.hooks.query(p, &r)
	}
	return r
}

func (p *pool) Snapshot() []byte {
	if p.hooks.snapshot != nil {
		return p.hooks.snapshot(p)
	}
	return marshal(p)
}

func (p *pool) Restore(state []byte) error {
	if p.hooks.restore != nil {
		return p.hooks.restore(p, state)
	}
	return p.replace(state)
}

func (p *pool) replace(state []byte) error {
	restored := pool{hooks: p.hooks}
	if err := json.Unmarshal(state, &restored); err != nil {
		return err
	}
	*p = restored
	return nil
}

func (p *pool) clone() *pool { return &pool{Items: maps.Clone(p.Items), Count: p.Count} }

func marshal(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return text
}

func newPool(h hooks) *pool {
	p := &pool{Items: map[string][]byte{}, hooks: h}
	if h.new != nil {
		h.new(p)
	}
	return p
}

func serviceOf(newMachine func() service.Machine[command, result]) testService {
	return testService{
		Name: "pool", New: newMachine,
		Ops: map[string]service.Kind{
			"put": service.Write, "drop": service.Write,
			"list": service.Read, "ping": service.Local,
		},
		Local: func(service.Request) (any, error) { return nil, nil },
	}
}

func with(h hooks) testService {
	return serviceOf(func() service.Machine[command, result] { return newPool(h) })
}

func withApply(apply func(*pool, command, *result)) testService {
	return with(hooks{apply: apply})
}

type capturer struct {
	*pool
	capture func() func([]byte) []byte
}

func (c capturer) Capture() func([]byte) []byte { return c.capture() }

func withCapture(capture func(*pool) func([]byte) []byte) testService {
	return serviceOf(func() service.Machine[command, result] {
		p := newPool(hooks{})
		return capturer{p, func() func([]byte) []byte { return capture(p) }}
	})
}

type streamer struct {
	*pool
	freeze  func(*pool) any
	restore func(*pool, io.Reader) error
}

func (s streamer) CaptureStream() func(io.Writer) error {
	frozen := s.freeze(s.pool)
	return func(w io.Writer) error {
		_, err := w.Write(marshal(frozen))
		return err
	}
}

func (s streamer) RestoreStream(r io.Reader) error { return s.restore(s.pool, r) }

func withStream(freeze func(*pool) any, restore func(*pool, io.Reader) error) testService {
	return serviceOf(func() service.Machine[command, result] {
		return streamer{newPool(hooks{}), freeze, restore}
	})
}

func freezeCopy(p *pool) any { return p.clone() }

func restoreAll(p *pool, r io.Reader) error {
	state, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	return p.replace(state)
}
