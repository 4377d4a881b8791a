package kv

// Settle returns what Apply would return, and reports whether Apply would leave the store as it is.
//
// Deprecated: Use [Store.Query].
func (s *Store) Settle(c Command) (result Result, settled bool) {
	result = s.Query(c)
	return result, c.Op == Read || result.Status != OK
}
