package kv

import "strconv"

// Op is the operation of a Command. Any value other than the constants below gets the status
// Invalid.
type Op string

// The operations of Maelstrom's lin-kv workload, and Delete. Each lists the fields that it needs.
const (
	Read   Op = "read"   // Key
	Write  Op = "write"  // Key, Value
	CAS    Op = "cas"    // Key, From, To: compare and set
	Delete Op = "delete" // Key
)

// SetLimit makes Value, an integer from 1 to MaxLimit, the limit on the store's size in place of
// MaxBytes. A store that exceeds the new limit keeps its keys. The limit is changed by a command so
// that all replicas change it at the same point.
const SetLimit Op = "set_limit"

// Command is one operation on one key. It is a plain value and may be copied freely. Its JSON
// encoding, which is stored in the log, resembles the client's request:
//
//	{"op":"cas","key":1,"from":2,"to":3}
//
// Commands that are == have the same JSON, byte for byte.
type Command struct {
	Op  Op    `json:"op"`
	Key Value `json:"key,omitzero"`
	// Value is the value that a write stores, or the limit of SetLimit.
	Value Value `json:"value,omitzero"`
	// From is the value that a cas expects, and To the value that it stores.
	From Value `json:"from,omitzero"`
	To   Value `json:"to,omitzero"`
	// CreateIfNotExists makes a cas on a missing key store To, instead of returning KeyMissing.
	CreateIfNotExists bool `json:"create_if_not_exists,omitempty"`
}

// complete reports whether the command has a known operation and all fields that it needs.
func (c Command) complete() bool {
	switch c.Op {
	case Read, Delete:
		return !c.Key.IsZero()
	case Write:
		return !c.Key.IsZero() && !c.Value.IsZero()
	case CAS:
		return !c.Key.IsZero() && !c.From.IsZero() && !c.To.IsZero()
	case SetLimit:
		_, ok := parseLimit(c.Value.canon)
		return ok
	default:
		return false
	}
}

// Size estimates the encoded size of a command in bytes, for enforcing limits.
func Size(c Command) int {
	const names = 64 // the longest set of field names, with punctuation, and create_if_not_exists
	return names + len(c.Op) + len(c.Key.raw) + len(c.Value.raw) + len(c.From.raw) + len(c.To.raw)
}

// Digest is equal for equivalent commands, however their values are spelled, and almost certainly
// differs for others. It is 64-bit FNV-1a, so it is the same in every process and Go version. It
// detects mistakes, but does not resist deliberate collisions.
func Digest(c Command) uint64 {
	// The operation comes last, because only it can contain the separator.
	return fnv1a(c.Key.canon, c.Value.canon, c.From.canon, c.To.canon, strconv.FormatBool(c.CreateIfNotExists), string(c.Op))
}

// fnv1a hashes strings, each followed by a separator that no canonical form contains. Unlike
// hash/fnv, it does not copy them to a []byte.
func fnv1a(texts ...string) uint64 {
	const offset, prime, separator = 14695981039346656037, 1099511628211, '\n'
	h := uint64(offset)
	for _, text := range texts {
		for i := range len(text) {
			h = (h ^ uint64(text[i])) * prime
		}
		h = (h ^ separator) * prime
	}
	return h
}

// Status is the outcome of a command.
type Status string

// The statuses that a Store returns.
const (
	OK         Status = "ok"
	KeyMissing Status = "missing"  // a read, cas or delete of a key that does not exist
	Mismatch   Status = "mismatch" // a cas whose From is not the current value
	Invalid    Status = "invalid"  // an unknown Op, or a field that it needs is zero or invalid
	Full       Status = "full"     // the store would exceed its limit; nothing changed
)

// Result is the result of a Command. It is also a plain value with a deterministic JSON encoding.
type Result struct {
	Status Status `json:"status"`
	// Value is the value that a read found. It is zero for all other operations.
	Value Value `json:"value,omitzero"`
}
