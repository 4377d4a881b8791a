package kv

import (
	"hash/maphash"
	"maps"
)

// parts is the number of shards in a table. Copying the array of shards takes a microsecond, and
// with 10,000 keys a shard holds about ten.
const parts = 1 << 10

// table is a copy-on-write map. A capture takes constant time, and can be read while the table
// changes. The table is sharded into parts, and a part that a capture may share is copied before it
// is modified.
type table struct {
	seed  maphash.Seed
	parts [parts]part
	len   int
	age   uint64 // the number of captures so far
}

// part is one shard of a table. It is shared with no capture if its age equals the table's.
type part struct {
	values map[string]Value
	age    uint64
}

func newTable() *table { return &table{seed: maphash.MakeSeed()} }

// part returns the shard for a key. The assignment differs between tables, and is never observable.
func (t *table) part(key string) *part { return &t.parts[maphash.String(t.seed, key)%parts] }

func (t *table) get(key string) (Value, bool) {
	v, ok := t.part(key).values[key]
	return v, ok
}

func (t *table) set(key string, v Value) {
	t.change(key, func(values map[string]Value) { values[key] = v })
}

func (t *table) delete(key string) {
	t.change(key, func(values map[string]Value) { delete(values, key) })
}

// change modifies the shard for a key, after copying it if a capture may share it.
func (t *table) change(key string, change func(values map[string]Value)) {
	p := t.part(key)
	switch {
	case p.values == nil:
		p.values = map[string]Value{}
	case p.age != t.age:
		p.values = maps.Clone(p.values)
	}
	p.age = t.age
	before := len(p.values)
	change(p.values)
	t.len += len(p.values) - before
}

// capture returns an immutable copy of the table.
func (t *table) capture() *table {
	captured := *t
	t.age++
	return &captured
}
