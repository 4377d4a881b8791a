package compare

import "time"

// Request asks a member for the hash of its state.
type Request struct {
	Index uint64 `json:"index"`
	// Poll asks only for the Condition. Index is then 0.
	Poll bool `json:"poll,omitempty"`
	// Concluded is set in the polls of a leader whose last comparison has reached a verdict.
	Concluded bool `json:"concluded,omitempty"`
	// Rulings are those of the leader's last comparison. Only a poll has them.
	Rulings []Ruling `json:"rulings,omitempty"`
	// Thorough is set in the rounds that follow a difference. They rule out three harmless
	// causes: the member names its Build, checks that one state gives one hash, and leaves out the
	// stored replies up to After, which an earlier build may have written.
	Thorough bool   `json:"thorough,omitempty"`
	After    uint64 `json:"after,omitempty"`
	// Captures is how often the member captures its state for that check; see MaxCaptures.
	Captures int `json:"captures,omitempty"`
}

// Answer is a member's reply to a Request.
type Answer struct {
	Condition
	Hash  string `json:"hash,omitempty"`
	Error string `json:"error,omitempty"` // why there is no hash
	// Late says that another request may succeed: the member has passed Index, has restored a
	// snapshot beyond After, or was serializing another capture.
	Late     bool          `json:"late,omitempty"`
	Restored uint64        `json:"restored,omitempty"` // see driver.StateHash
	Took     time.Duration `json:"took_ns,omitempty"`
	Build    string        `json:"build,omitempty"`
}

// SnapshotFails is the Error of a member whose capture has failed.
const SnapshotFails = "Snapshot fails"

// Condition is what a member knows without a capture.
type Condition struct {
	Run  uint64 `json:"run,omitempty"`  // it grows with each start of the member
	Busy bool   `json:"busy,omitempty"` // with an earlier request
	// LastTook is the Took of its last hash, even if the leader has not waited for that.
	LastTook time.Duration `json:"last_took_ns,omitempty"`
	// Unstable says that the member has got different bytes for one state, and gives no hash.
	Unstable bool `json:"unstable,omitempty"`
	// Outvoted says that the member refuses clients; see Ruling.
	Outvoted bool `json:"outvoted,omitempty"`
	// MayBlock says that a capture delays the member's requests for an unknown time. The last one,
	// for any purpose, did so for Blocked.
	MayBlock bool          `json:"may_block,omitempty"`
	Blocked  time.Duration `json:"blocked_ns,omitempty"`
	// Exclusive says that a second capture of a state also waits until the first is serialized.
	Exclusive bool `json:"exclusive,omitempty"`
}
