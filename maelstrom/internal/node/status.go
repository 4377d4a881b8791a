package node

import (
	"errors"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/raft"
	"maelraft/raft/driver"
)

// status has the fields of status_ok. Other packages decode it into a backend.Status.
type status struct {
	ID string `json:"id,omitempty"` // with the incarnation; only if the front end is dynamic
	// Role is follower, candidate or leader, or "none" if the node has failed or is suspended.
	Role      string     `json:"role"`
	Term      raft.Term  `json:"term"`
	VotedFor  string     `json:"voted_for"`
	Leader    string     `json:"leader"`
	HasLeader bool       `json:"has_leader"` // it leads, or has heard the leader recently
	Commit    raft.Index `json:"commit"`
	Applied   raft.Index `json:"applied"`  // handed to the state machine
	Executed  raft.Index `json:"executed"` // completed by it
	Last      raft.Index `json:"last"`
	LastTerm  raft.Term  `json:"last_term"`
	Snapshot  raft.Index `json:"snapshot"`
	DataBytes int64      `json:"data_bytes,omitempty"`
	// StateBytes and StateLimit are absent unless the service's machine is service.Sized.
	StateBytes *int64 `json:"state_bytes,omitempty"`
	StateLimit *int64 `json:"state_limit_bytes,omitempty"`
	// AtLimit says that the node has recently refused a write because of that limit.
	AtLimit bool `json:"at_limit,omitempty"`
	// ElectionTimeout is the top of the random range.
	ElectionTimeout int64 `json:"election_timeout_ms"`
	RoundTrip       int64 `json:"rtt_us"`           // 0 until it has been measured
	Failed          bool  `json:"failed,omitempty"` // the node has left the cluster
	Full            bool  `json:"full,omitempty"`   // the node waits for room on its disk
	// Failure says why the node has failed, Hung which call of the service has not returned, and
	// Remedy what to do.
	Failure string `json:"failure,omitempty"`
	Hung    string `json:"hung,omitempty"`
	Remedy  string `json:"remedy,omitempty"`
	// FailedEntry is the index of the command at which the node has failed, if there is one.
	FailedEntry raft.Index `json:"failed_entry,omitempty"`
	// LogLost says that the node has failed because its log was deleted or cut.
	LogLost bool `json:"log_lost,omitempty"`
	// Disk is absent unless the node's disk has a problem.
	Disk *backend.Disk `json:"disk,omitempty"`
	// DiskRepairs is how often this process has repaired its damaged log file.
	DiskRepairs uint64 `json:"disk_repairs,omitempty"`
	// SnapshotError says why the service's last snapshot has failed.
	SnapshotError string `json:"snapshot_error,omitempty"`
	// Transfers are the snapshots that the node sends or receives.
	Transfers []backend.Transfer `json:"transfers,omitempty"`
	// Comparison is the last one that this node has run as the leader.
	Comparison *backend.Comparison `json:"comparison,omitempty"`
	// ComparedRun is the number of this run if it has given a hash, and otherwise 0. It is absent
	// unless the front end is dynamic.
	ComparedRun *uint64 `json:"compared_run,omitempty"`
	// Outvoted says that the node refuses clients, because the majority has another state.
	Outvoted bool `json:"outvoted,omitempty"`

	Dropped map[drops.Reason]uint64 `json:"dropped,omitempty"`
	Members backend.Configuration   `json:"configuration"` // the latest, committed or not
}

func (n *Node) describe(s raft.Status) status {
	d := status{
		Role: string(s.Role), Term: s.Term, VotedFor: n.name(s.VotedFor),
		Leader: n.name(s.Leader), HasLeader: s.HasLeader,
		Commit: s.Commit, Applied: s.Applied, Last: s.Last, LastTerm: s.LastTerm,
		Snapshot: s.Snapshot, DataBytes: n.cfg.Storage.DataBytes(),
		ElectionTimeout: s.ElectionTimeout.Milliseconds(),
		Failed:          s.Failed, Full: n.replica.Full(), Disk: n.disk(),
		Dropped: n.cfg.Drops.Dropped(), Members: n.describeMembers(&s.Configuration),
	}
	if n.cfg.IsDynamic() {
		run := n.hasher.comparedRun.Load()
		d.ID = string(s.ID)
		d.ComparedRun = &run
	}
	d.Executed = min(n.replica.Executed(), s.Applied) // s is older
	if err := n.replica.Hung(); err != nil {
		d.Hung = err.Error()
		d.Remedy = hungRemedy
	}
	d.DiskRepairs = n.replica.Repairs()
	d.Transfers = n.describeTransfers(n.replica.CatchUp().Transfers)
	d.StateBytes, d.StateLimit = n.size.load()
	d.AtLimit = n.size.refusesWrites()
	d.Comparison = n.comparer.Last()
	d.Outvoted = n.comparer.IsOutvoted()
	if err := n.replica.SnapshotErr(); err != nil {
		d.SnapshotError = err.Error()
	}
	if err := n.failure(); err != nil {
		d.Failed = true
		d.Failure = err.Error()
		d.Remedy = n.remedy(err)
		if entry, ok := errors.AsType[*driver.EntryError](err); ok {
			d.FailedEntry = entry.Index
		}
		d.LogLost = isLogLost(err)
	}
	if d.Failed || d.Full || d.Disk.Suspends() {
		d.Role = "none"
		d.Leader = ""
		d.HasLeader = false
	}
	if s.MeasuredAt > 0 {
		d.RoundTrip = s.RoundTrip.Mean.Microseconds()
	}
	return d
}

func (n *Node) statusReply() backend.Reply {
	text, _ := jsonl.Marshal(n.describe(n.Status())) // marshaling names and numbers cannot fail
	return backend.OK(backend.TypeStatus, text)
}
