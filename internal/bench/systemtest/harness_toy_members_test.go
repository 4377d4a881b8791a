package systemtest

import (
	"maps"
	"slices"

	"maelraft/internal/bench/cluster/members"
)

// toyMembers is the configuration that a toy reports. It has no effect: the first node stores the
// values regardless of who votes.
type toyMembers struct {
	Now    members.Configuration
	Asked  int               // number of requested changes
	Behind string            // a learner whose promotion is still refused
	Copy   map[string]string // the values at the last change, for the defect old-values
}

// administer handles the admin protocol. It cycles through every possible refusal, and sometimes
// reports an unknown outcome.
func (t *toy) administer(b toyBody) toyBody {
	m := &t.members
	if m.Now.Voters == nil {
		m.Now = members.Configuration{Index: 1, Voters: t.nodes}
	}
	switch {
	case t.defect == "no-admin":
		return failure(10)
	case b.Type == members.AdminConfiguration:
		now := m.Now
		m.Now.Outgoing = nil // leave the joint configuration
		if t.defect == "odd-member" && m.Now.Index > 1 {
			now.Learners = append(slices.Clone(now.Learners), "n99")
		}
		return toyBody{Type: "configuration_ok", Now: &now}
	}
	next, code := m.next(b)
	if code > 0 {
		return failure(code)
	}
	m.Asked++
	switch m.Asked % 12 {
	case 3:
		return failure(11)
	case 5:
		return failure(30)
	case 7:
		return failure(13) // not done
	case 9:
		return failure(14)
	}
	next.Index = m.Now.Index + 1
	unconfirmed := m.Asked%12 == 11 // make the change, but do not confirm it
	if !unconfirmed {
		next.Outgoing = nil
	}
	m.Now = next
	if t.defect == "old-values" { // new members overwrite the values with stale ones
		t.values, m.Copy = maps.Clone(m.Copy), t.values
		if t.values == nil {
			t.values = map[string]string{}
		}
	}
	if unconfirmed {
		return failure(13)
	}
	return toyBody{Type: b.Type + "_ok", Now: &next}
}

// next returns the configuration that a request leads to, or the reason for refusing it.
func (m *toyMembers) next(b toyBody) (members.Configuration, int) {
	now := m.Now
	without := func(ids []string) []string {
		return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return id == b.Node || slices.Contains(b.Voters, id) })
	}
	votes, learns := slices.Contains(now.Voters, b.Node), slices.Contains(now.Learners, b.Node)
	switch b.Type {
	case members.AdminAddLearner, members.AdminAddWitness, members.AdminPromote:
		if votes || learns && b.Type != members.AdminPromote {
			return now, 21
		}
	case members.AdminRemove:
		if !votes && !learns {
			return now, 20
		}
	}
	switch b.Type {
	case members.AdminAddLearner:
		now.Learners, m.Behind = append(slices.Clone(now.Learners), b.Node), b.Node
	case members.AdminAddWitness:
		now.Voters, now.Witnesses = append(slices.Clone(now.Voters), b.Node), append(slices.Clone(now.Witnesses), b.Node)
	case members.AdminPromote:
		if !learns {
			return now, 20
		}
		if m.Behind == b.Node {
			m.Behind = ""
			return now, 22
		}
		now.Voters, now.Learners = append(slices.Clone(now.Voters), b.Node), without(now.Learners)
	case members.AdminRemove:
		now.Voters, now.Learners, now.Witnesses = without(now.Voters), without(now.Learners), without(now.Witnesses)
	case members.AdminReplace:
		now.Voters, now.Outgoing, now.Learners = b.Voters, now.Voters, without(now.Learners)
		now.Witnesses = slices.DeleteFunc(slices.Clone(now.Witnesses), func(id string) bool { return !slices.Contains(b.Voters, id) })
	case members.AdminTransfer:
	default:
		return now, 10
	}
	if len(now.Voters) == len(now.Witnesses) {
		return now, 22
	}
	return now, 0
}
