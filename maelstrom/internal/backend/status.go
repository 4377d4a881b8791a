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
	Executed      *uint64 // nil in earlier releases
	DataBytes     int64   `json:"data_bytes"`
	StateBytes    *int64  `json:"state_bytes"`
	StateLimit    *int64  `json:"state_limit_bytes"`
	AtLimit       bool    `json:"at_limit"`
	SnapshotError string  `json:"snapshot_error"`
	Failed        bool
	Failure       string // why; empty in earlier releases
	Hung          string // the call of the service that has not returned
	Remedy        string // what to do about either; empty in earlier releases
	Full          bool
	Disk          *Disk          // nil without a problem, and in earlier releases
	Configuration *Configuration // nil if the node reports none
	Transfers     []Transfer     // of snapshots; empty up to release 6
	Comparison    *Comparison    // nil unless the node has led the last one
	ComparedRun   *uint64        `json:"compared_run"` // 0 before a hash; nil up to release 5
}

// HasRestartedSince reports whether the node is known not to be the process that was compared.
func (s Status) HasRestartedSince(m Compared) bool {
	if s.ComparedRun == nil {
		return false
	}
	if *s.ComparedRun == 0 {
		return true // this process has not been compared
	}
	return m.Run != 0 && m.Run < *s.ComparedRun
}
