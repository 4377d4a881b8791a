package needs

import (
	"fmt"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
	"maelraft/internal/bench/virtual/story"
)

// formerRoles names a node that is not the latest leader, by the role that it last showed.
var formerRoles = map[story.Role]string{
	story.Follower: "a follower", story.Candidate: "a candidate", story.Leader: "a deposed leader",
}

// String returns the line that follows a story, or "" for the zero Needs.
func (n Needs) String() string {
	if n.NoFault {
		return "This run needs no fault."
	}
	var texts []string
	for _, e := range n.Events {
		texts = append(texts, e.String())
	}
	if n.Even {
		texts = append(texts, "a cluster of even size")
	}
	if len(texts) == 0 {
		return ""
	}
	return "This run needs: " + strings.Join(texts, "; ") + "."
}

// String returns the text with the steps.
func (e Event) String() string {
	switch last := len(e.Steps) - 1; last {
	case -1:
		return e.Text
	case 0:
		return fmt.Sprintf("%s (step %d)", e.Text, e.Steps[0])
	default:
		others := strings.ReplaceAll(strings.Trim(fmt.Sprint(e.Steps[:last]), "[]"), " ", ", ")
		return fmt.Sprintf("%s (steps %s and %d)", e.Text, others, e.Steps[last])
	}
}

// maxType is how many characters of a node's own name for a message are quoted.
const maxType = 40

var nouns = map[raftmsg.Kind]string{
	raftmsg.RequestVote: "request for a vote", raftmsg.VoteReply: "vote",
	raftmsg.PreVote: "request for a pre-vote", raftmsg.PreVoteReply: "pre-vote",
	raftmsg.AppendEntries: "AppendEntries", raftmsg.AppendReply: "acknowledgement",
	raftmsg.InstallSnapshot: "snapshot", raftmsg.SnapshotReply: "reply to a snapshot",
}

// describe names a message more briefly than its step in the story does.
func describe(m *virtual.Message) string {
	r := &m.Raft
	noun, isKnown := nouns[r.Kind]
	switch {
	case !isKnown:
		noun = printable.Shorten(m.Type, maxType, "...")
	case (r.Kind == raftmsg.VoteReply || r.Kind == raftmsg.PreVoteReply) && !r.Granted:
		noun = "refusal"
	case r.Kind == raftmsg.AppendReply && !r.Success:
		noun = "rejection"
	}
	return m.Src + "'s " + noun
}
