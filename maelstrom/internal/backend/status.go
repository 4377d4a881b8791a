package backend

// Status has the fields of status_ok that front ends and the operator's commands read.
type Status struct {
	Type          string // empty if the node has reported nothing
	ID            string // see MemberID
	Role          string
	Leader        string
	HasLeader     bool `json:"has_leader"`
	Term          uint64
	Last          uint64
	LastTerm      uint64 `json:"last_term"`
	Executed      uint64
	DataBytes     int64  `json:"data_bytes"`
	StateBytes    *int64 `json:"state_bytes"`
	StateLimit    *int64 `json:"state_limit_bytes"`
	AtLimit       bool   `json:"at_limit"`
	SnapshotError string `json:"snapshot_error"`
	Failed        bool
	Failure       string // why
	FailedEntry   uint64 `json:"failed_entry"` // the index of the command; 0 for another cause
	Hung          string // the call of the service that has not returned
	Remedy        string // what to do about either
	LogLost       bool   `json:"log_lost"` // is the cause of the failure
	Full          bool
	DiskRepairs   uint64         `json:"disk_repairs"`
	Disk          *Disk          // nil without a problem
	Configuration *Configuration // nil if the node reports none
	Transfers     []Transfer     // of snapshots
	Comparison    *Comparison    // nil unless the node has led the last one
	ComparedRun   uint64         `json:"compared_run"` // 0 before a hash
	Outvoted      bool           // see OutvotedText
}

// HasRestartedSince reports whether the node is known not to be the process that was compared.
func (s Status) HasRestartedSince(m Compared) bool {
	if s.ComparedRun == 0 {
		return true // this process has not been compared
	}
	return m.Run != 0 && m.Run < s.ComparedRun
}
