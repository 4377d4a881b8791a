package session

import (
	"encoding/json"
	"hash/maphash"

	"maelraft/raft"
)

// A machine without a digest stores the digest 0, and its snapshots must stay equal to those of
// release 12. To notice a reused ID all the same, it hashes the JSON of the commands that it has
// executed itself. A command that is not executed changes no state, whatever its status, so the
// replicas need not agree on that.

// fingerprints has those hashes, by the index of the answer.
type fingerprints map[raft.Index]uint64

var fingerprintSeed = maphash.MakeSeed()

// fingerprint returns 0 for every command that has no JSON.
func fingerprint[C any](op C) (sum uint64) {
	_ = withoutPanic(func() error {
		text, err := json.Marshal(op)
		if err == nil {
			sum = maphash.Bytes(fingerprintSeed, text)
		}
		return err
	})
	return sum
}

// isOtherCommand reports whether an answer is known to belong to another command than op.
func (m *Machine[C, R]) isOtherCommand(a *answer[R], op C) bool {
	if sum, has := m.fingerprints[a.index]; has {
		return sum != fingerprint(op)
	}
	if a.digest == m.digest(op) {
		return false
	}
	inner, ok := m.inner.(DigestMatcher[C])
	return !ok || !inner.HadDigest(op, a.digest)
}
