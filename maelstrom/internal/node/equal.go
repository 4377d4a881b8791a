package node

import "maelraft/kv"

// EqualJSON reports whether two valid texts are the same kv.Value. A front end may not import kv,
// and uses this function to recognize a retry by the same rules as the built-in services. The
// result is false for a text beyond the limits of a value, which bound the time of a comparison.
func EqualJSON(a, b []byte) bool {
	v, errA := kv.ParseValid(a)
	w, errB := kv.ParseValid(b)
	return errA == nil && errB == nil && v.Equal(w)
}
