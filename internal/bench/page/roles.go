package page

import (
	"cmp"
	"slices"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

// This file decides which role a node has when, and so who leads on the whole page.

const (
	// sampleLasts is how long a role is assumed to hold, if the nodes are asked for their status.
	sampleLasts = 3 * members.WatchPeriod
	// sightingPeriod is how often an unchanged role is recorded.
	sightingPeriod = 10 * time.Millisecond

	roleLeader   = "leader"
	roleFollower = "follower"
	// A pre-candidate's request does not show its term.
	rolePreCandidate = "pre-candidate"
)

// sightings has the roles that the nodes' messages show. Role is "" if one shows only a term.
type sightings struct {
	byNode map[string][]members.Sample
	// until and statusUntil are the ends of the last message and the last status reply.
	until, statusUntil time.Duration
}

func (s *sightings) add(l network.JournalRecord, m *raftmsg.Message) {
	x := members.Sample{At: l.Sent, Node: l.Src, Term: m.Term}
	s.until = max(s.until, l.End)
	switch {
	case isStatus(l):
		x.Role, x.Term = gjson.Get(l.Body, "role").String(), gjson.Get(l.Body, "term").Int()
		s.statusUntil = s.until
	case m.Kind == 0, m.Kind == raftmsg.PreVoteReply, m.From != l.Src:
		return
	case m.Kind == raftmsg.PreVote:
		x.Role = rolePreCandidate
	case m.Kind == raftmsg.RequestVote:
		x.Role = "candidate"
	case m.Kind.IsFromLeader():
		x.Role = roleLeader
	case m.Success, m.Granted:
		x.Role = roleFollower
	}
	s.record(x)
}

func (s *sightings) record(x members.Sample) {
	if s.byNode == nil {
		s.byNode = map[string][]members.Sample{}
	}
	own := s.byNode[x.Node]
	if len(own) > 0 {
		last := own[len(own)-1]
		isRecent := last.At <= x.At && x.At < last.At+sightingPeriod
		if isRecent && last.Role == x.Role && last.Term == x.Term {
			return
		}
	}
	s.byNode[x.Node] = append(own, x)
}

// complete adds what the bench has seen after the last message that the page has read.
func (s *sightings) complete(story result.Story) map[string][]members.Sample {
	for _, x := range story.Samples {
		if x.At >= s.statusUntil {
			s.record(x)
		}
	}
	for i, x := range story.Leaders {
		if len(story.Samples) > 0 || x.At < s.until {
			continue
		}
		if i > 0 && story.Leaders[i-1].Node != x.Node {
			old := story.Leaders[i-1]
			s.record(members.Sample{At: x.At, Node: old.Node, Role: "deposed", Term: old.Term})
		}
		x.Role = roleLeader
		s.record(x)
	}
	return s.byNode
}

// rolesOf returns the roles of each node that has shown one, until end.
func rolesOf(
	s result.Story, seen map[string][]members.Sample, end time.Duration,
) map[string][]roleData {
	lasts := sampleLasts
	if len(s.Samples) == 0 {
		lasts = 24 * time.Hour
	}
	all := map[string][]roleData{}
	for _, id := range s.Nodes {
		if own := seen[id]; len(own) > 0 {
			// A role that is first seen at the end must not be empty.
			end := end + time.Microsecond
			all[id] = roles(fillIn(own), stops(s, id, end), lasts, end)
		}
	}
	return all
}

// fillIn sorts a node's sightings, and takes what one does not show from the previous one.
func fillIn(own []members.Sample) []members.Sample {
	slices.SortStableFunc(own, func(a, b members.Sample) int { return cmp.Compare(a.At, b.At) })
	last := members.Sample{Role: roleFollower}
	for i, x := range own {
		switch {
		case x.Role == rolePreCandidate:
			x.Term = last.Term
		case x.Role == "" && x.Term == last.Term:
			x.Role = last.Role
		case x.Role == "":
			x.Role = roleFollower
		}
		own[i], last = x, x
	}
	return own
}

// roles merges a node's sightings into intervals. It leaves a gap where they are more than lasts
// apart, and from each stop to the first sighting after it.
func roles(samples []members.Sample, stopped []stopData, lasts, end time.Duration) []roleData {
	var out []roleData
	for i, x := range samples {
		until := min(x.At+lasts, end)
		next := roleData{millis(x.At), millis(until), summary.Clip(x.Role, 40), x.Term}
		if i+1 < len(samples) {
			next.To = min(next.To, millis(samples[i+1].At))
		}
		for len(stopped) > 0 && stopped[0].To <= next.From {
			stopped = stopped[1:]
		}
		if len(stopped) > 0 {
			next.To = min(next.To, stopped[0].From)
		}
		last := len(out) - 1
		switch {
		case next.To <= next.From: // the bench has read the reply during a stop, or after the end
		case last >= 0 && out[last].isContinuedBy(next):
			out[last].To = next.To
		default:
			out = append(out, next)
		}
	}
	return out
}

func (r roleData) isContinuedBy(next roleData) bool {
	return r.Role == next.Role && r.Term == next.Term && r.To == next.From
}

// leaderEvents returns the first leaderships of the run, and those of the player's period.
func leaderEvents(s result.Story, roles map[string][]roleData, from, to float64) (all []event) {
	for _, id := range s.Nodes {
		for _, r := range roles[id] {
			if r.Role == roleLeader {
				all = append(all, event{
					At: r.From, To: r.To, Kind: eventLeader, Nodes: []string{id}, Term: r.Term,
				})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b event) int { return cmp.Compare(a.At, b.At) })
	first := min(len(all), maxRoles)
	later := slices.DeleteFunc(all[first:], func(e event) bool { return e.To < from || e.At > to })
	return all[:first+min(len(later), maxRoles)]
}

// leaderBefore returns the node that led the highest term just before a time, or "".
func leaderBefore(events []event, at float64) (id string) {
	var term int64
	for _, e := range events {
		if e.Kind == eventLeader && e.At < at && at <= e.To && e.Term >= term {
			id, term = e.Nodes[0], e.Term
		}
	}
	return id
}
