package services

// View selects one of the states that seq-kv may show to a client. Every view is sequentially
// consistent.
type View int

// The views of seq-kv.
const (
	// Random is Maelstrom's view, and the default.
	Random View = iota
	// Oldest is the oldest state, unless the request changes the newest one.
	Oldest
	// Newest is the state after all writes.
	Newest
)

// SetViews makes seq-kv call choose for each request that could get an old state. It has no effect
// on the other services, or if choose is nil.
func (s *Service) SetViews(choose func(client, key string) View) {
	if store, ok := s.store.(*states); ok && store.keep > 1 {
		store.view = choose
	}
}
