package node

import "time"

// refusalLasts is how long the status reports a write that the state's limit has refused.
const refusalLasts = time.Minute

// refusal records a service.LimitError.
type refusal struct {
	at   time.Time
	room int64 // between the state's size and its limit
}

func (s *stateSize) room() int64 { return s.limit.Load() - s.bytes.Load() }

func (s *stateSize) noteRefusal() { s.refused.Store(&refusal{time.Now(), s.room()}) }

// refusesWrites reports whether the limit has recently refused a write at this node, and the state
// has no more room than it had then.
func (s *stateSize) refusesWrites() bool {
	r := s.refused.Load()
	return r != nil && time.Since(r.at) < refusalLasts && s.room() <= r.room
}
