package raftcheck

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/raft/raftmsg"
)

// The rules about majorities count all nodes as voters, unless an entry changes the members in a
// shape that the bench knows. This file looks for signs of a change in any other shape.

// Suspicion is the strongest sign that the voters are not the nodes of the run.
type Suspicion struct {
	// Sign is a clause that shows it, or "" if there is none.
	Sign string
	// IsStrong reports a sign that speaks of members. Any other is only not understood.
	IsStrong bool
}

// Caveat returns the sentence that follows a finding which rests on a majority, or "".
func (s Suspicion) Caveat() string {
	if s.Sign == "" {
		return ""
	}
	return "This finding takes all nodes for voters, and may be wrong if the members have changed: " +
		s.Sign + "."
}

const signRemedy = "(say what it is with " + raftmsg.NamesFlag + " NAME=config or NAME=other)"

// suspect records a sign, if it is the strongest so far.
func (j *journal) suspect(purpose raftmsg.Purpose, what, text string) {
	if purpose < raftmsg.ForUnknown || purpose <= j.oddest {
		return
	}
	j.oddest = purpose
	j.suspicion = Suspicion{
		Sign: fmt.Sprintf("the bench does not understand the %s %.150s %s",
			what, text, signRemedy),
		IsStrong: purpose == raftmsg.ForMembers,
	}
}

// suspectEntries looks for a sign in the entries of a request.
func (j *journal) suspectEntries(m *raftmsg.Message) {
	if len(m.Entries) > 0 && !j.suspicion.IsStrong {
		entry, purpose := j.reader.OddestEntry(m, j.nodes)
		j.suspect(purpose, "entry", entry)
	}
}

// nonVoters returns the nodes that take no part in the elections of a run, if it has any.
func (j *journal) nonVoters() []string {
	others := slices.Clone(j.nodes)
	for _, m := range j.foreign {
		if m.Kind == raftmsg.RequestVote {
			others = slices.DeleteFunc(others, func(n string) bool { return n == m.From || n == m.To })
		}
	}
	if len(others) == len(j.nodes) {
		return nil
	}
	return others
}

// suspectMembers returns the suspicion of the whole run.
func (j *journal) suspectMembers() Suspicion {
	s := j.suspicion
	if others := j.nonVoters(); len(others) > 0 && !s.IsStrong {
		s.Sign = "no candidate has asked " + strings.Join(others, ", ") + " for a vote"
	}
	return s
}

// addCaveats adds the run's suspicion to the findings that rest on a majority.
func (c *checker) addCaveats() {
	s := c.members
	for _, r := range rules {
		for i, f := range c.findings {
			if f.Rule == r.name && r.needs&needFixedMembers != 0 && s.Sign != "" {
				c.findings[i].Text += " " + s.Caveat()
			}
		}
	}
}
