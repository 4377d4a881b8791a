package raftcheck

import (
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
)

// need is a set of things that the check of a rule needs from a run.
type need int

const (
	needMessages need = 1 << iota
	needWholeJournal
	needVotes
	needLeader
	needLastLog
	needPrevLog
	needEntries
	needEntryTerms
	needAcknowledgements
	needCommits
	needFixedMembers
	needOperations
	needKnownSnapshots
	needPlainCommands

	needAppends = needLeader | needPrevLog | needEntries | needEntryTerms
	// optional is what a run may lack and still pass as a correct Raft.
	optional = needFixedMembers | needOperations | needKnownSnapshots | needPlainCommands
)

// lacks says what it means that a need is not met, most basic first, and the optional ones last.
var lacks = []struct {
	need need
	why  string
}{
	{needMessages, "no message between nodes is a recognizable Raft message"},
	{needWholeJournal, noteGaps},
	{needVotes, "no reply to RequestVote has term and voteGranted"},
	{needLeader, "no node sent AppendEntries"},
	{needLastLog, "no RequestVote has lastLogIndex and lastLogTerm"},
	{needPrevLog, "no AppendEntries has prevLogIndex and prevLogTerm"},
	{needEntryTerms, "AppendEntries does not carry a list of entries that each have a term"},
	{needEntries, "no AppendEntries has entries"},
	{needAcknowledgements, "no AppendEntries reply has term, success and in_reply_to or matchIndex"},
	{needCommits, "no AppendEntries has leaderCommit"},
	{needFixedMembers, "the membership changed, and with it the nodes that form a majority"},
	{needOperations, "the entries do not show the writes and cas of lin-kv"},
	{needKnownSnapshots, "nodes seem to send snapshots, but not as install_snapshot (" +
		raftmsg.NamesFlag + " can name their type and fields)"},
	{needPlainCommands, "the entries hold bytes or numbers that may encode the commands"},
}

// survey is what must be known about the whole run before its first message is judged.
type survey struct {
	messages int // Raft messages, not counting copies and second hops
	met      need
	voters   int
	// sharesCommits reports that nodes may learn of commits in other ways than Figure 2's.
	sharesCommits bool
	// hidesSnapshots reports that nodes may receive snapshots in messages that are not recognized.
	hidesSnapshots bool
	// examples has, for a need that is not met, a message that may have been meant to meet it.
	examples map[need]string
	// unreadable is the example of the most basic need.
	unreadable string

	// These decide which findings are in doubt.
	premise        Premise
	hasDirectories bool
	members        Suspicion
	mixedVotes     doubt
}

func takeSurvey(j *journal, cluster Cluster) survey {
	s := survey{
		met:           needFixedMembers | needWholeJournal | needEntryTerms | needPlainCommands,
		voters:        len(cluster.Nodes),
		sharesCommits: j.mentionsCommits, hidesSnapshots: j.mentionsSnapshots,
		premise: cluster.Premise, hasDirectories: cluster.HasDirectories,
		members: j.suspectMembers(), mixedVotes: j.mixedVotes(),
	}
	var spoiled need
	electorate := map[string]bool{}
	for _, e := range j.events {
		m := e.message
		if e.isDelivery || m.Kind == 0 || m.isForwarded {
			continue
		}
		s.messages++
		s.met |= needMessages | meets(m)
		spoiled |= spoils(m)
		s.sharesCommits = s.sharesCommits || m.Native
		if m.Native && m.Kind == raftmsg.RequestVote { // Maelraft can start with only some voters
			electorate[m.From], electorate[m.To] = true, true
		}
	}
	if len(electorate) > 0 {
		s.voters = len(electorate)
	}
	if cluster.ChangesMembers {
		spoiled |= needFixedMembers
	}
	if !s.hidesSnapshots {
		s.met |= needKnownSnapshots
	}
	if j.hasGaps {
		spoiled |= needWholeJournal
	}
	s.met &^= spoiled
	s.findExamples(j.unreadable)
	return s
}

// meets returns the needs that one such message is enough for.
func meets(m *message) (met need) {
	add := func(n need, ok bool) {
		if ok {
			met |= n
		}
	}
	namesRequest := m.InReplyTo.Known || m.MatchIndex.Known
	add(needVotes, m.Kind == raftmsg.VoteReply && m.HasResult)
	add(needLeader, m.Kind == raftmsg.AppendEntries)
	add(needLastLog, m.Kind == raftmsg.RequestVote && m.hasLast())
	add(needPrevLog, m.hasPrev())
	add(needEntries, len(m.Entries) > 0)
	add(needAcknowledgements, m.Kind == raftmsg.AppendReply && m.HasResult && namesRequest)
	add(needCommits, m.LeaderCommit.Known)
	add(needOperations, slices.ContainsFunc(m.Entries, hasOperation))
	return met
}

func hasOperation(e raftmsg.Entry) bool { return operationOf(e.Command) != "" }

// spoils returns the needs that one such message leaves unmet for the whole run.
func spoils(m *message) (spoiled need) {
	if m.Opaque || m.LacksEntryTerms() {
		spoiled |= needEntryTerms
	}
	if slices.ContainsFunc(m.Entries, func(e raftmsg.Entry) bool { return e.Config }) {
		spoiled |= needFixedMembers
	}
	if len(m.Entries) > 0 && !m.hasPrev() {
		spoiled |= needOperations // some entries have no known index
	}
	return spoiled
}

func (s *survey) majority() int { return s.voters/2 + 1 }

// whyUnchecked returns the reason why a rule cannot be checked, or "".
func (s *survey) whyUnchecked(r *rule) string { return s.lackOf(r).Reason }

// lackOf returns the most basic need of a rule that is not met, or the zero Lack.
func (s *survey) lackOf(r *rule) Lack {
	for _, lack := range lacks {
		if (r.needs|needMessages)&lack.need&^s.met == 0 {
			continue
		}
		example := s.examples[lack.need]
		return Lack{
			Reason: lack.why, Example: example, Optional: lack.need&optional != 0,
			NoOccasion: lack.need&occasional != 0 && example == "",
		}
	}
	return Lack{}
}
