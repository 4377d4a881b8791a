package health

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"maelraft/internal/base/printable"
	"maelraft/maelstrom/internal/backend"
)

// The values of Node.Membership beside the roles of members.
const (
	roleNone    backend.Role = "none"    // not a member
	roleUnknown backend.Role = "unknown" // no node reports a membership
)

// notReady begins the problem of a node that fails /readyz.
const notReady = "not ready: "

// Report is the output of status --json. Scripts depend on its fields, which
// docs/cluster/reference/status.md lists: add new ones, but do not change these.
type Report struct {
	Cluster string `json:"cluster"`
	Healthy bool   `json:"healthy"` // no node has a problem
	Leader  string `json:"leader"`
	// Quorum is nil if no node reports a membership.
	Quorum *Quorum `json:"quorum"`
	// Comparison is the latest one of the members' states, or nil.
	Comparison *backend.Comparison `json:"comparison"`
	// Nodes are those at the given addresses, in their order, and then the other members by name.
	Nodes []Node `json:"nodes"`
}

// Quorum counts the voters. During a joint change, it is about the weaker of the two sets.
type Quorum struct {
	Voters    int `json:"voters"`
	Available int `json:"available"`
	// Unknown is the number of voters that their peers hear, but that have not responded.
	Unknown int `json:"unknown"`
	Needed  int `json:"needed"`
	// FailureTolerance is how many more voters may fail. It is 0 without a quorum.
	FailureTolerance int `json:"failure_tolerance"`
}

// Node is a member, or whatever is at a given address.
type Node struct {
	Name       string        `json:"name"`
	ID         string        `json:"id"`
	Address    string        `json:"address"`
	Membership backend.Role  `json:"membership"`
	Reachable  bool          `json:"reachable"`
	Version    string        `json:"version"`
	Raft       *Raft         `json:"raft"`     // nil if the node has not reported it
	Problems   []string      `json:"problems"` // make the cluster unhealthy
	Notes      []string      `json:"notes"`    // do not
	Disk       *backend.Disk `json:"disk"`     // nil unless the node reports a problem

	source    *Observation // the one that the row accounts for
	available bool         // it has responded, and can take part in a quorum
	deposed   bool         // it still says that it leads
	unknown   bool         // it has not responded, but may be able to take part
}

// Raft is the state of a node.
type Raft struct {
	Role       string `json:"role"`
	Term       uint64 `json:"term"`
	Last       uint64 `json:"last_index"`
	Applied    uint64 `json:"applied_index"`
	DataBytes  int64  `json:"data_bytes"`
	StateBytes *int64 `json:"state_bytes"`
	StateLimit *int64 `json:"state_limit_bytes"`
}

func (s *survey) report() Report {
	r := Report{Leader: s.leader(), Comparison: s.comparison(), Nodes: []Node{}}
	var members []Node
	for _, m := range s.members {
		members = append(members, s.judgeMember(m))
	}
	if s.reference != nil {
		r.Cluster, r.Quorum = s.reference.Cluster, s.quorum(members)
	}
	allFound := s.reference != nil && !slices.ContainsFunc(s.members, s.isMissing)
	for _, o := range s.all[:s.given] {
		if i := slices.IndexFunc(members, func(n Node) bool { return n.source == o }); i >= 0 {
			r.Nodes, members = append(r.Nodes, members[i]), slices.Delete(members, i, i+1)
		} else {
			r.Nodes = append(r.Nodes, s.judgeNonMember(o, allFound))
		}
	}
	r.Nodes = append(r.Nodes, members...)
	r.Healthy = !slices.ContainsFunc(r.Nodes, func(n Node) bool { return len(n.Problems) > 0 })
	return r
}

// duplicateOf returns the response of the member that has also responded at another address, or
// nil.
func (s *survey) duplicateOf(o *Observation) *Observation {
	i := slices.IndexFunc(s.members, func(m backend.Member) bool { return m.ID == o.id() })
	if i < 0 || !slices.Contains(s.related, o) {
		return nil
	}
	return s.observationOf(s.members[i])
}

// newNode returns the row for an observation, without a judgment.
func newNode(o *Observation, membership backend.Role) Node {
	n := Node{
		Name: o.Name, ID: o.id(), Address: o.Address, Membership: membership, Version: o.Version,
		Reachable: o.Err == "", Problems: []string{}, Notes: []string{}, source: o,
	}
	if s := o.Status; s != nil {
		n.Raft = &Raft{s.Role, s.Term, s.Last, s.Executed, s.DataBytes, s.StateBytes, s.StateLimit}
		n.Disk = s.Disk
		if s.DiskRepairs > 0 {
			times := printable.Count(int(s.DiskRepairs), "time", "times")
			n.Notes = append(n.Notes, "it has repaired its damaged log "+times+": check its disk")
		}
	}
	return n
}

func (s *survey) judgeMember(m backend.Member) Node {
	o := s.observationOf(m)
	if o == nil {
		return s.judgeMissing(m)
	}
	n := newNode(o, m.Role)
	n.ID, n.Problems = m.ID, o.ownProblems()
	n.available = len(n.Problems) == 0
	if n.Disk != nil && !n.Disk.Suspends() { // the node still serves
		n.Problems = append(n.Problems, n.Disk.String())
	}
	n.judgeCatchUp(m)
	n.judgeCertificates()
	n.judgeState(s.comparison())
	n.deposed = s.isDeposed(o)
	for _, peer := range s.members {
		if peer.Name != m.Name && !peer.IsReserved() {
			n.judgeLink(peer.Name, o.diskHangs() || s.observationOf(peer).diskHangs())
		}
		// Copies of directories have the same IDs, so only their links show two clusters.
		seen := s.observationOf(peer)
		if seen != nil && differ(seen.Process, o.PeerProcesses[peer.Name]) {
			n.Problems = append(n.Problems,
				"is connected to another "+peer.Name+" than the one at "+seen.Address)
		}
	}
	return n
}

// judgeCatchUp describes a member's snapshots in transfer. A member whose own log does not list it
// yet cannot know why it is not ready, so its reason is replaced.
func (n *Node) judgeCatchUp(m backend.Member) {
	o := n.source
	if o.Status == nil {
		return
	}
	isSelf := func(own backend.Member) bool { return own.ID == m.ID }
	i := slices.Index(n.Problems, notReady+o.NotReady)
	if i >= 0 && o.members() != nil && !slices.ContainsFunc(o.members(), isSelf) {
		n.Problems[i] = "is catching up"
	}
	for _, t := range o.Status.Transfers {
		n.Notes = append(n.Notes, t.String())
	}
}

// judgeCertificates judges the files of a member that has responded. It remains available, because
// it keeps the certificates that work.
func (n *Node) judgeCertificates() {
	const keeps = "keeps its old certificates"
	o := n.source
	if o.failsRestart() {
		n.Problems = append(n.Problems, o.RestartError)
	}
	switch {
	case o.ReloadError == "":
	case o.failsRestart(): // the problem has the reason
		n.Notes = append(n.Notes, keeps)
	default:
		n.Notes = append(n.Notes, keeps+": "+o.ReloadError)
	}
}

// isDeposed reports whether a node says that it leads, but a later term has a leader. A leader that
// is blocked or cut off learns that late.
func (s *survey) isDeposed(o *Observation) bool {
	return o.leads() && slices.ContainsFunc(s.related, func(other *Observation) bool {
		return other.hasLeader() && other.Status.Term > o.Status.Term
	})
}

// judgeLink judges the link of a node that has responded. If it fails only toward the peer, that
// is the peer's problem, but only this node has the reason. A handshake may write to the disk, so a
// disk that hangs at either end explains a failed link, and the other end is not blamed.
func (n *Node) judgeLink(peer string, diskHangs bool) {
	reason := n.source.LinkErrors[peer]
	if reason != "" {
		reason = ": " + reason
	}
	switch hears := n.source.Hears[peer]; {
	case !hears && diskHangs:
		n.Notes = append(n.Notes, "receives nothing from "+peer+reason)
	case !hears:
		n.Problems = append(n.Problems, "receives nothing from "+peer+reason)
	case reason != "":
		n.Notes = append(n.Notes, "cannot connect to "+peer+reason)
	}
}

// judgeMissing judges a member that has not responded, and so is never available. If its peers
// hear it, then perhaps only this command cannot reach it, as behind a firewall. But a node that
// shuts down is also heard, and refuses connections.
func (s *survey) judgeMissing(m backend.Member) Node {
	n := newNode(&Observation{}, m.Role)
	n.Name, n.ID, n.Address, n.Reachable = m.Name, m.ID, cmp.Or(s.addressesOf(m)...), false
	if m.IsReserved() {
		n.Notes = append(n.Notes, "has not joined yet")
		return n
	}
	var reason string
	switch o := s.at(n.Address); {
	case n.Address == "":
		reason = "its address is unknown"
	case o == nil:
		reason = "has not been asked"
	case o.Err != "":
		n.source, reason = o, o.Err
	default:
		n.Problems = append(n.Problems, s.describeStranger(o)+" answers at its address")
		return n
	}
	peer := find(s.related, func(o *Observation) bool {
		isRunningProgram := o.IsProgram && o.Up
		return o.Hears[m.Name] && (o.hasLeader() || isRunningProgram)
	})
	isClosed := n.source.Refused && s.reachesMembers()
	n.unknown = peer != nil && !isClosed
	if n.unknown && !slices.Contains(s.all[:s.given], n.source) {
		n.Notes = append(n.Notes, reason+", but it reaches "+peer.Name)
	} else {
		n.Problems = append(n.Problems, reason)
	}
	return n
}

// describeStranger names a node that is at the address of another.
func (s *survey) describeStranger(o *Observation) string {
	if !slices.Contains(s.related, o) {
		return fmt.Sprintf("%s of another cluster (%s)", o.Name, o.Cluster)
	}
	isNamesake := func(m backend.Member) bool { return m.Name == o.Name && m.ID != o.id() }
	if slices.ContainsFunc(s.members, isNamesake) {
		return "another incarnation of " + o.Name
	}
	return o.Name
}

// judgeNonMember judges a given address at which no member has responded. allFound says that all
// members have responded elsewhere.
func (s *survey) judgeNonMember(o *Observation, allFound bool) Node {
	n := newNode(o, roleNone)
	switch member := s.duplicateOf(o); {
	case o.Err != "" && allFound:
		n.Notes = append(n.Notes, "not the address of a member", o.Err)
	case o.Err != "":
		n.Membership, n.Problems = roleUnknown, []string{o.Err}
	case member != nil && differ(member.Process, o.Process):
		n.Problems = append(n.Problems, "is another "+o.Name+" than the one at "+member.Address)
	case member != nil:
		n.Notes = append(n.Notes, "a member with this ID is in another row")
	case slices.Contains(s.related, o) && o.leads() && o.hasLeader():
		n.Problems = append(n.Problems, "leads another cluster")
	case slices.Contains(s.related, o):
		n.Notes = append(n.Notes, "not a member")
	default: // its own cluster is not surveyed, so it is judged by its own status
		n.Problems = append([]string{"belongs to another cluster"}, o.ownProblems()...)
		for _, peer := range slices.Sorted(maps.Keys(o.Hears)) {
			n.judgeLink(peer, o.diskHangs())
		}
	}
	return n
}

// whyDown returns the problem of a node that is not up.
func (o *Observation) whyDown() string {
	switch {
	case o.DownError != "":
		return "does not serve: " + o.DownError
	case o.Waiting != "":
		return "waits to start (" + o.Waiting + ")"
	}
	return "is not running yet"
}

// ownProblems lists what keeps a node that has responded from taking part in the cluster.
func (o *Observation) ownProblems() []string {
	switch {
	case !o.Up:
		return []string{o.whyDown()}
	case o.Waiting != "":
		return []string{"has moved, and waits " + o.Waiting}
	case o.ServicesError != "":
		return []string{"its services are unavailable: " + o.ServicesError}
	case o.IsProgram:
	case o.Status == nil:
		return []string{"does not answer"}
	case o.Status.DescribeFailure() != "":
		return []string{o.Status.DescribeFailure()}
	case o.Status.Disk.Suspends():
		return []string{o.Status.Disk.String()}
	case o.Status.Full:
		return []string{"its disk is full"}
	case o.Status.Hung != "":
		return []string{o.Status.DescribeHang()}
	case !o.Status.HasLeader:
		return []string{"no leader"}
	case o.Status.Outvoted: // it still votes; see judgeState
	case o.NotReady != "":
		return []string{notReady + o.NotReady}
	}
	return []string{}
}

// quorum counts the available voters, or returns nil if the membership is unknown.
func (s *survey) quorum(members []Node) *Quorum {
	if s.reference.members() == nil {
		return nil
	}
	c := s.reference.Status.Configuration
	q := countVoters(c.Voters, members)
	if len(c.Outgoing) > 0 {
		if old := countVoters(c.Outgoing, members); old.Available-old.Needed < q.Available-q.Needed {
			q = old
		}
	}
	return &q
}

func countVoters(voters []string, members []Node) Quorum {
	q := Quorum{Voters: len(voters), Needed: len(voters)/2 + 1}
	for _, n := range members {
		switch {
		case !slices.Contains(voters, n.Name):
		case n.available:
			q.Available++
		case n.unknown:
			q.Unknown++
		}
	}
	q.FailureTolerance = max(0, q.Available-q.Needed)
	return q
}
