package node

import (
	"slices"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/maelstrom/internal/backend"
	"maelraft/raft"
)

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("maelraft_"+name, help, labels, nil)
}

var (
	termDesc     = desc("raft_term", "Current term. Each election begins a new one.")
	lastDesc     = desc("raft_last_index", "Index of the last entry in the log.")
	commitDesc   = desc("raft_commit_index", "Last entry that the node knows to be committed.")
	appliedDesc  = desc("raft_applied_index", "Last entry that the state machine has applied.")
	snapshotDesc = desc("raft_snapshot_index", "Last entry in the newest snapshot.")
	entriesDesc  = desc("raft_log_entries", "Entries in the log. Earlier ones are in a snapshot.")
	inFlightDesc = desc("raft_requests_in_flight", "Requests waiting for a commit or a quorum.")
	roleDesc     = desc("raft_role",
		"1 for the node's role, else 0. All are 0 while its disk hangs, is full or has failed.",
		"role")
	diskDesc = desc("disk_trouble",
		"1 for the problem that the disk has, else 0: failed, hung, full, damaged or snapshot.",
		"trouble")
	repairsDesc = desc("disk_repairs_total",
		"Times that the node has found its log file damaged, and has written it again from memory.")
	hasLeaderDesc = desc("raft_has_leader",
		"1 if the node leads, or the leader has reached it within an election timeout, else 0.")
	isVoterDesc = desc("raft_is_voter",
		"1 if the node's latest configuration has it as a voter or a witness, else 0.")
	voteDesc = desc("raft_voted_for",
		"1 for the candidate that this node voted for in the current term.", "peer")
	voterUpDesc = desc("raft_voter_up",
		"At the leader: 1 for each voter that responds and is caught up, else 0.", "peer")
	transferredDesc = desc("snapshot_transfer_received_bytes",
		"Bytes that have arrived of the snapshots that the node receives (in) or sends (out).",
		"direction")
	transferSizeDesc = desc("snapshot_transfer_size_bytes",
		"Size of those snapshots. 0 without a transfer.", "direction")
	proxiedDesc = desc("proxied_requests_in_flight",
		"Requests forwarded to a member, because this node is a witness or not a member.")
	snapshotFailsDesc = desc("snapshot_failing",
		"1 if the service has failed to write its last snapshot, else 0.")
	refusesDesc = desc("state_refuses_writes",
		"1 if the limit has refused a write in the last minute, and no room was made since, else 0.")
	comparedDesc = desc("compared_members",
		"Members by verdict in this node's last comparison of states: same, differs or unknown.",
		"verdict")
	stateDesc    = desc("state_bytes", "Size of the state, as it counts toward the limit.")
	limitDesc    = desc("state_limit_bytes", "Size beyond which writes that add data are refused.")
	dataDesc     = desc("data_bytes", "Size of the log and the snapshot on disk. 0 in memory.")
	droppedDesc  = desc("dropped_lines_total", "Messages dropped. The status has the reasons.")
	rejectedDesc = desc("rejected_requests_total",
		"Malformed, oversized or excess requests that the node rejected, by error code.", "code")
)

var diskProblems = []string{
	backend.DiskFailed, backend.DiskHung, backend.DiskFull, backend.DiskDamaged,
	backend.DiskSnapshot,
}

// Describe implements prometheus.Collector. The set of metrics depends on the node's state.
func (n *Node) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (n *Node) Collect(metrics chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		metrics <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	counter := func(d *prometheus.Desc, value uint64, labels ...string) {
		metrics <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(value), labels...)
	}
	raftStatus := n.Status()
	s := n.describe(raftStatus)
	gauge(termDesc, float64(s.Term))
	gauge(lastDesc, float64(s.Last))
	gauge(commitDesc, float64(s.Commit))
	gauge(appliedDesc, float64(s.Executed))
	gauge(snapshotDesc, float64(s.Snapshot))
	gauge(entriesDesc, float64(s.Last-raftStatus.Base))
	gauge(inFlightDesc, float64(raftStatus.Requests))
	for _, role := range []raft.Role{raft.Follower, raft.Candidate, raft.Leader} {
		gauge(roleDesc, oneIf(s.Role == string(role)), string(role))
	}
	gauge(hasLeaderDesc, oneIf(s.HasLeader))
	gauge(isVoterDesc, oneIf(slices.Contains(raftStatus.Configuration.Voters, raftStatus.ID)))
	if s.VotedFor != "" {
		gauge(voteDesc, 1, s.VotedFor)
	}
	if s.Role == string(raft.Leader) {
		for name, isUp := range n.votersUp(&raftStatus.Configuration) {
			gauge(voterUpDesc, oneIf(isUp), name)
		}
	}
	for _, direction := range []string{backend.In, backend.Out} {
		received, size := sumTransfers(s.Transfers, direction)
		gauge(transferredDesc, float64(received), direction)
		gauge(transferSizeDesc, float64(size), direction)
	}
	gauge(dataDesc, float64(s.DataBytes))
	for _, problem := range diskProblems {
		gauge(diskDesc, oneIf(s.Disk != nil && s.Disk.Trouble == problem), problem)
	}
	counter(repairsDesc, s.DiskRepairs)
	if s.StateBytes != nil {
		gauge(stateDesc, float64(*s.StateBytes))
		gauge(limitDesc, float64(*s.StateLimit))
		gauge(refusesDesc, oneIf(s.AtLimit))
	}
	gauge(snapshotFailsDesc, oneIf(s.SnapshotError != ""))
	for _, verdict := range []backend.Verdict{backend.Same, backend.Differs, backend.Unknown} {
		gauge(comparedDesc, float64(len(s.Comparison.With(verdict))), string(verdict))
	}
	gauge(proxiedDesc, float64(n.proxy.InFlight()))

	var dropped uint64
	for _, count := range s.Dropped {
		dropped += count
	}
	counter(droppedDesc, dropped)
	for code, count := range n.cfg.Drops.Rejected() {
		counter(rejectedDesc, count, strconv.Itoa(code))
	}
	if storage, ok := n.cfg.Storage.(prometheus.Collector); ok {
		storage.Collect(metrics)
	}
}

// votersUp returns, by name, whether this leader can count on each voter.
func (n *Node) votersUp(c *raft.Configuration) map[string]bool {
	behind := n.replica.CatchUp().Behind
	isUp := map[string]bool{}
	for _, id := range c.Voters {
		isUp[n.name(id)] = !slices.Contains(behind, id)
	}
	return isUp
}

func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
