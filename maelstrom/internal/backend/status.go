package backend

// Status has the fields of status_ok that front ends and the operator's commands read. Earlier
// releases lack some of them.
type Status struct {
	Type          string // empty if the node has reported nothing
	ID            string // see MemberID
	Role          string
	Leader        string
	HasLeader     bool `json:"has_leader"`
	Term          uint64
	Last          uint64
	LastTerm      uint64 `json:"last_term"`
	Applied       uint64
	DataBytes     int64  `json:"data_bytes"`
	StateBytes    *int64 `json:"state_bytes"`
	StateLimit    *int64 `json:"state_limit_bytes"`
	AtLimit       bool   `json:"at_limit"`
	SnapshotError string `json:"snapshot_error"`
	Failed        bool
	Failure       string // why; empty in earlier releases
	Remedy        string // what to do about that; empty in earlier releases
	Full          bool
	Disk          *Disk          // nil without a problem, and in earlier releases
	Configuration *Configuration // nil if the node reports none
	Comparison    *Comparison    // nil unless the node has led the last one
}
