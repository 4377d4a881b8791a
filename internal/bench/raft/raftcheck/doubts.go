package raftcheck

import (
	"fmt"
	"maps"
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/result"
)

// The rules describe the Raft of the paper, on stable storage. A correct program may be something
// else, and then break one without harm. This file says when a run leaves that open. Such a doubt
// makes a finding a warning.

// Premise is what may be taken for granted about the nodes.
type Premise int

const (
	// PaperRaft is the Raft of Figure 2, as the course assigns it. No finding is in doubt.
	PaperRaft Premise = iota
	// SomeRaft keeps its commands in the log of a Raft, which may be a variant of the paper's.
	SomeRaft
	// AnyProgram may only look like a Raft.
	AnyProgram
)

// doubt is a clause that says why a finding may not show a bug, or "".
type doubt string

const (
	certain doubt = ""

	doubtNoElection doubt = "the run shows no election, so the protocol may not be Raft"
	doubtNoLastLog  doubt = "no RequestVote has lastLogIndex and lastLogTerm, so the protocol " +
		"may change its leader in another way than Raft"
	doubtNotSafety doubt = "this is no rule of safety: the commands may travel outside the log"
	doubtMembers   doubt = "the members may have changed"
	doubtNoStorage doubt = "a node may have restarted without a directory, and Raft's rules " +
		"presume stable storage (see --data-flag)"
	doubtEchoedTerm doubt = "a refusal may repeat the term of its request"
	doubtCampaign   doubt = "the node may only have taken back a campaign, on which no other relies"
	doubtAppointed  doubt = "the first leader never campaigned, and may have been appointed"
	doubtRefusal    doubt = "a follower may refuse a request although it has the previous entry"
	doubtDetails    doubt = "the commands differ in no write or cas, and a node may annotate them"
	doubtEverywhere doubt = "all nodes had the entry, and then it is safe to commit (§5.4.2)"
	doubtOwnCopy    doubt = "a follower and its leader are a majority, so a follower may commit " +
		"by itself"
)

// when returns the doubt if a condition holds.
func (d doubt) when(holds bool) doubt {
	if holds {
		return d
	}
	return certain
}

// doubtOfRun returns the doubt that the run so far casts on any violation of a rule.
func (c *checker) doubtOfRun(r *rule, culprit *node, proof []*message) doubt {
	if d := c.doubtOfProtocol(r); d != certain {
		return d
	}
	switch {
	case c.mixedVotes != certain:
		return c.mixedVotes
	case r.needs&needFixedMembers != 0 && c.members.Sign != "":
		return doubtMembers
	case r.needs&needEntries != 0 && culprit.tookBackCampaign:
		return doubtCampaign // its RequestVote may not show the log that it had in that term
	}
	return doubtNoStorage.when(!c.hasDirectories && c.mayHaveForgotten(r, culprit, proof))
}

// doubtOfProtocol returns why the nodes need not keep a rule even if they are correct.
func (c *checker) doubtOfProtocol(r *rule) doubt {
	switch {
	case c.premise != AnyProgram:
		return certain
	case r == entriesCarryCommands:
		return doubtNotSafety
	case c.met&needVotes == 0:
		return doubtNoElection
	}
	// Paxos and Viewstamped Replication differ from Raft in how a new leader gets its log.
	isAboutLogs := r.needs&needEntries != 0
	return doubtNoLastLog.when(isAboutLogs && len(c.inOrder) > 1 && c.met&needLastLog == 0)
}

// mayHaveForgotten reports whether a restart that loses a node's state can explain a violation.
func (c *checker) mayHaveForgotten(r *rule, culprit *node, proof []*message) bool {
	if c.met&needWholeJournal == 0 {
		return true // an init may be missing
	}
	switch r {
	case electedByMajority, entriesCarryCommands:
		return false
	case termsNeverFall, staleTermsRejected, oneVotePerTerm: // these concern only one node
		return slices.ContainsFunc(proof, culprit.restartedSince)
	}
	return c.hasRestarts
}

// dropWarnings leaves a rule that is certainly broken only the findings that show it.
func (c *checker) dropWarnings() {
	for r, count := range c.proven {
		if c.counts[r] == 0 {
			continue // its findings have been withdrawn
		}
		c.counts[r] = count
		c.findings = slices.DeleteFunc(c.findings, func(f result.RaftFinding) bool {
			return f.Rule == r.name && f.Warning != ""
		})
	}
}

// maxExtras bounds the time for a node that invents the names of its fields.
const maxExtras = 64

// mixedVotes looks for a sign that the RequestVotes are not all of one sort. Some may then be
// pre-votes, or belong to another of several groups of Raft.
func (j *journal) mixedVotes() doubt {
	var requests []*message
	names := map[string]bool{}
	for _, m := range j.foreign {
		if m.Kind != raftmsg.RequestVote {
			continue
		}
		requests = append(requests, m)
		if first := requests[0]; m.Type != first.Type {
			return doubt(fmt.Sprintf("both %.40q and %.40q look like RequestVote",
				first.Type, m.Type))
		}
		for name := range m.extras {
			names[name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(names))[:min(len(names), maxExtras)] {
		if sortsRequests(name, requests, min(len(j.nodes)-1, 2)) {
			return doubt(fmt.Sprintf("the field %.40q of RequestVote may mark a pre-vote or one "+
				"of several groups (if it does not, give %s %.40s=other)",
				name, raftmsg.NamesFlag, name))
		}
	}
	return certain
}

// sortsRequests reports whether a field has several values that each mark a whole round of
// requests. An id differs within a round, and a version never does.
func sortsRequests(field string, requests []*message, roundSize int) bool {
	type round struct {
		nodeTerm
		value string
	}
	sizes, values := map[round]int{}, map[string]bool{}
	for _, m := range requests {
		r := round{nodeTerm{m.From, m.Term}, m.extras[field]}
		sizes[r]++
		if sizes[r] >= roundSize {
			values[r.value] = true
		}
	}
	return len(values) > 1
}

// doubtOfFall returns why it may do no harm that m has a lower term than an earlier message. In
// hashicorp/raft, a heartbeat that races with the start of a campaign restores the leader's term.
func (n *node) doubtOfFall(earlier, m *message) doubt {
	promise := lastBefore(n.promises, m)
	breaksPromise := promise != nil && promise.Term > m.Term
	onlyCampaigned := n.votes[earlier.Term].candidate == n.name
	if onlyCampaigned && !breaksPromise && !n.restartedSince(earlier) {
		return doubtCampaign
	}
	return doubtEchoedTerm.when(m.mayEchoTerm())
}

// mayEchoTerm reports whether m is a refusal whose term may be that of its request.
func (m *message) mayEchoTerm() bool {
	isReply := m.Kind == raftmsg.VoteReply || m.Kind.IsFromFollower()
	isRefusal := isReply && !m.Granted && !m.Success
	return isRefusal && !m.Native && m.agreedTerm() == m.Term
}

// isOnAllNodes reports whether all followers may have acknowledged an index to a leader.
func (c *checker) isOnAllNodes(r *reign, index int64) bool {
	copies := 1
	for _, a := range r.match {
		if a.index >= index {
			copies++
		}
	}
	return copies >= c.voters
}

// doubtOfReply returns why a node may rightly have applied an entry that no leader has committed by
// the rule of Figure 2.
func (c *checker) doubtOfReply(reply *message, p position) doubt {
	latest := c.inOrder[len(c.inOrder)-1]
	if c.isOnAllNodes(latest, p.index) {
		return doubtEverywhere
	}
	n := c.nodes[reply.From]
	isFollower := c.reigns[nodeTerm{n.name, p.term}] == nil
	return doubtOwnCopy.when(c.majority() == 2 && isFollower && n.seen[p])
}
