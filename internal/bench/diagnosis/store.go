package diagnosis

import (
	"slices"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/history"
)

// slot is a key of a service.
type slot struct{ service, key string }

// access is a read, write or cas that a service has answered.
type access struct {
	*message // the request
	slot
	// value is what the access has read or stored, as canonical JSON. It is "" for a missing key.
	value string
	// before is the last update of the key before this access, or nil.
	before *access
	// basis is the last read of the key that the same node had sent before this update, or nil.
	basis *access
}

// stored returns the value that the key had just before the access.
func (a *access) stored() string {
	if a.before == nil {
		return ""
	}
	return a.before.value
}

// updates reports whether the access is a write or a cas that has succeeded.
func (a *access) updates() bool { return a.Type != "read" && a.reply.code() == 0 }

// isIdle reports a cas from a value to the same, which seq-kv may apply to an old state.
func (a *access) isIdle() bool {
	return a.Type == "cas" && a.before != nil && a.value == canonical(a.field("from"))
}

// changes reports whether the access has stored another value than the key had.
func (a *access) changes() bool { return a.updates() && !a.isIdle() && a.value != a.stored() }

// store is what the key-value services have done.
type store struct {
	accesses []*access // in the order in which the services have answered
	by       map[*message]*access
	latest   map[slot]*access // the last update of each key
	read     map[slot]bool    // the keys that any node has read
}

// isVisible reports whether an access has updated a key that some node reads.
func (s store) isVisible(a *access) bool { return a.updates() && !a.isIdle() && s.read[a.slot] }

// replayServices follows the values of the services' keys, and marks the stale replies. It returns
// an empty store if the messages do not determine the values.
func replayServices(all []*message) store {
	if slices.ContainsFunc(all, isUntraceable) {
		return store{}
	}
	s := store{by: map[*message]*access{}, latest: map[slot]*access{}, read: map[slot]bool{}}
	type reader struct {
		node string
		slot
	}
	reads := map[reader][]*access{}
	for _, reply := range all {
		if !isService(reply.Src) || !reply.request.field("key").Exists() {
			continue
		}
		a := &access{message: reply.request}
		a.slot = slot{reply.Src, canonical(a.field("key"))}
		a.before = s.latest[a.slot]
		by := reader{a.Src, a.slot}
		switch a.Type {
		case "read":
			a.value = canonical(reply.field("value"))
			reply.stale = a.before != nil && a.value != a.stored()
			reads[by], s.read[a.slot] = append(reads[by], a), true
		case "write":
			a.value, a.basis = canonical(a.field("value")), answeredBefore(reads[by], a)
		case "cas":
			a.value, a.basis = canonical(a.field("to")), answeredBefore(reads[by], a)
		}
		if a.updates() && !a.isIdle() {
			s.latest[a.slot] = a
		}
		s.accesses, s.by[a.message] = append(s.accesses, a), a
	}
	return s
}

// isUntraceable reports whether a message is a service's reply that belongs to no single request,
// as happens if a node omits or repeats a msg_id.
func isUntraceable(m *message) bool {
	return isService(m.Src) && (m.request == nil || m.request.reply != m)
}

// answeredBefore returns the last of the reads whose reply was sent before an update, or nil.
func answeredBefore(reads []*access, update *access) *access {
	for _, read := range slices.Backward(reads) {
		if read.reply.Sent <= update.Sent {
			return read
		}
	}
	return nil
}

func canonical(value gjson.Result) string {
	if !value.Exists() {
		return ""
	}
	return history.Canonical([]byte(value.Raw))
}

// accessesFor returns the accesses that were answered while a node handled an operation.
func (t *traffic) accessesFor(op *history.Op) (all []*access) {
	for _, call := range t.callsFor(op) {
		if a := t.store.by[call]; a != nil && a.reply.Sent <= op.Returned.Time {
			all = append(all, a)
		}
	}
	return all
}
