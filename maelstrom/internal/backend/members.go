package backend

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
)

// A member's ID in Raft is its name and, if it has joined a running cluster, its incarnation:
// "n3" or "n3@5f0c9a7e31d2b846". Front ends deal in names: Cluster.ID, Cluster.Nodes, Send,
// Receive and PeerChanged have no incarnations. The node puts IDs in its messages, and checks them.

// Reserved is the incarnation of a learner that only holds a name and an address for a node that
// has not started yet. No node has it. Adding any other ID of that name replaces the reservation.
const Reserved = "0000000000000000"

// MemberID returns the ID for a name and an incarnation, which may be empty.
func MemberID(name, incarnation string) string {
	if incarnation == "" {
		return name
	}
	return name + "@" + incarnation
}

// SplitID is the inverse of MemberID.
func SplitID(id string) (name, incarnation string) {
	name, incarnation, _ = strings.Cut(id, "@")
	return name, incarnation
}

// MemberID returns this node's ID in Raft.
func (c *Cluster) MemberID() string { return MemberID(c.ID, c.Incarnation) }

// IsDynamic reports whether the front end follows the membership. If not, as under Maelstrom, there
// are no addresses and no incarnations, and a name may contain any character.
func (c *Cluster) IsDynamic() bool { return c.MembersChanged != nil }

// NameOf returns the name of the node with an ID.
func (c *Cluster) NameOf(id string) string {
	if c.IsDynamic() {
		id, _ = SplitID(id)
	}
	return id
}

// IsPeer reports whether this node exchanges messages with a node of that name. A node that is
// behind does not know all members, so a dynamic front end decides which peers it lets through.
func (c *Cluster) IsPeer(name string) bool {
	if c.IsDynamic() {
		return name != c.ID && name != "" && len(name) <= MaxName
	}
	return name != c.ID && slices.Contains(c.Nodes, name)
}

// NodesWith returns Nodes, followed by the names of the members that it lacks.
func (c *Cluster) NodesWith(members []Member) []string {
	nodes := slices.Clip(c.Nodes)
	for _, m := range members {
		if !slices.Contains(c.Nodes, m.Name) {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}

// CheckAddress returns an error unless a member's address is a host and a port that a peer could
// dial.
func CheckAddress(address string) error {
	const maxHost = 253
	host, port, _ := net.SplitHostPort(address)
	number, err := strconv.ParseUint(port, 10, 16)
	isForbidden := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`,/=@"\`, r) }
	isHost := host != "" && len(host) <= maxHost && !strings.ContainsFunc(host, isForbidden)
	if !isHost || err != nil || number == 0 {
		return fmt.Errorf("%.80q is not an address like 10.0.0.4:4000", address)
	}
	if net.ParseIP(host).IsUnspecified() {
		return fmt.Errorf("%q names no host that other nodes can dial", address)
	}
	return nil
}

// Position orders the configurations of different nodes, as Raft orders their logs (§5.4.1). The
// index alone does not: a deposed leader may have an uncommitted configuration at a higher one.
type Position struct {
	Term  uint64 // of the last entry in the node's log
	Index uint64 // of the configuration's entry
}

// IsAfter reports whether p is later than other.
func (p Position) IsAfter(other Position) bool {
	if p.Term != other.Term {
		return p.Term > other.Term
	}
	return p.Index > other.Index
}

// Member is a member of the cluster.
type Member struct {
	Name    string `json:"name"`
	ID      string `json:"id"`                // see MemberID
	Address string `json:"address,omitempty"` // empty if the membership has none
	Role    Role   `json:"role"`
}

// FindMember returns the member with a name.
func FindMember(members []Member, name string) (m Member, found bool) {
	i := slices.IndexFunc(members, func(m Member) bool { return m.Name == name })
	if i < 0 {
		return Member{}, false
	}
	return members[i], true
}

// IsReserved reports whether the member is only a reservation; see Reserved.
func (m Member) IsReserved() bool { return m.ID == MemberID(m.Name, Reserved) }

// Role is the part that a Member has in the cluster.
type Role string

// The roles.
const (
	RoleVoter   Role = "voter"
	RoleWitness Role = "witness" // votes, but has no state
	RoleLearner Role = "learner"
	RoleLeaving Role = "leaving" // votes until the change that removes it is complete
)

// Votes reports whether the member counts for a quorum.
func (m Member) Votes() bool { return m.Role != RoleLearner }

// Configuration is the field "configuration" in the replies to status, configuration, transfer and
// membership changes. Its lists have names without incarnations.
type Configuration struct {
	Index     uint64   `json:"index"` // of its log entry; 0 for the initial voters
	Voters    []string `json:"voters"`
	Outgoing  []string `json:"outgoing,omitempty"`
	Learners  []string `json:"learners,omitempty"`
	Witnesses []string `json:"witnesses,omitempty"` // only those that vote now
	// Members is sorted by name. It is absent without Cluster.MembersChanged.
	Members []Member `json:"members,omitempty"`
}

// AllMembers returns the members, sorted by name. If the field Members is absent, it derives them
// from the lists of names.
func (c Configuration) AllMembers() []Member {
	if len(c.Members) > 0 {
		return c.Members
	}
	names := slices.Concat(c.Voters, c.Outgoing, c.Learners)
	slices.Sort(names)
	var members []Member
	for _, name := range slices.Compact(names) {
		members = append(members, Member{Name: name, ID: name, Role: c.roleOf(name)})
	}
	return members
}

func (c Configuration) roleOf(name string) Role {
	switch {
	case slices.Contains(c.Witnesses, name):
		return RoleWitness
	case slices.Contains(c.Voters, name):
		return RoleVoter
	case slices.Contains(c.Outgoing, name):
		return RoleLeaving
	}
	return RoleLearner
}

// Requests about the membership. A "node" is a name, which stands for the member of that name, or
// an ID with an incarnation, which stands only for itself. Each request may be repeated, and its
// reply has a Configuration. docs/cluster/reference/protocol.md lists the errors: after 11, 13, 14
// and 30, and after 22 from promote, a later attempt may succeed.
//
// IDs and addresses need Cluster.MembersChanged.
const (
	// TypeConfiguration asks for the latest configuration that a member knows.
	TypeConfiguration = "configuration"
	// TypeAddLearner adds a node: {"node":"n4@5f0c9a7e31d2b846","address":"10.0.0.4:4000"}. A node
	// that is not in Cluster.Nodes needs the address. Error 21 means that the node already votes, or
	// that another incarnation has its name; the configuration tells which.
	TypeAddLearner = "add_learner"
	// TypeAddVoter is TypeAddLearner and then TypePromote.
	TypeAddVoter = "add_voter"
	// TypeAddWitness adds a node that votes, but has no state. Its fields are those of
	// TypeAddLearner.
	TypeAddWitness = "add_witness"
	// TypePromote gives a learner a vote: {"node":"n4@5f0c9a7e31d2b846"}. It succeeds for a voter.
	// Error 22 means that the learner is behind, and error 20 that it is not a member.
	TypePromote = "promote"
	// TypeRemove removes a member: {"node":"n4"}.
	TypeRemove = "remove"
	// TypeReplace replaces all voters in one change: {"voters":["n1","n4","n5"]}.
	TypeReplace = "replace"
	// TypeTransfer transfers the leadership: {"node":"n2"}, or {} for any other voter.
	TypeTransfer = "transfer"
	// TypeSetAddresses records the addresses of some members, and changes nothing else:
	// {"addresses":{"n1":"10.0.0.1:4000","n4@5f0c9a7e31d2b846":"10.0.0.4:4000"}}. Error 20 means
	// that one of them is not a member.
	TypeSetAddresses = "set_addresses"
)
