package raft

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"maelraft/raft/core"
)

// This file formats the events of a scenario.

// isNews reports whether a message differs from the previous one on its link. A repeated heartbeat
// counts only if it will have an effect: the follower has not acknowledged the whole log yet, or is
// in another term.
func (s *scenario) isNews(m Message, text string) bool {
	link, back := fmt.Sprint(m.From, m.To), fmt.Sprint(m.To, m.From)
	switch body := m.Body.(type) {
	case core.AppendRequest:
		last := body.PrevIndex + Index(len(body.Entries))
		says := fmt.Sprint(m.Term, last, body.Commit)
		hasAll := core.Message{Term: m.Term, Body: core.AppendReply{Success: true, Match: last}}
		isIdle := s.replied[back] == describe(Message{Message: hasAll}) &&
			s.nodes[m.To].core.Term == m.Term
		isKnown := s.said[link] == says && (isIdle || s.isLost(m))
		s.said[link] = says
		return !isKnown || len(body.Entries) > 0
	case core.StaleReply:
		return m.Term > s.nodes[m.To].core.Term
	case core.AppendReply, NotMember:
		isKnown := s.replied[link] == text
		s.replied[link] = text
		return !isKnown
	}
	return true
}

// event is what one node does, or several do at the same moment.
type event struct {
	who  []NodeID
	to   []NodeID // if it is a message
	text string
}

// say records an action of a node.
func (s *scenario) say(who NodeID, format string, args ...any) {
	s.sayTo(who, "", fmt.Sprintf(format, args...))
}

// sayTo records an action or a message of a node. It merges equal events of several nodes at the
// same moment. Messages take time, so simultaneous events of different nodes are independent, and
// may be reordered.
func (s *scenario) sayTo(who, to NodeID, text string) {
	if s.quiet {
		return
	}
	if s.now != s.eventsAt {
		s.write()
	}
	own := len(s.events) - 1 // the node's last event; the new one must not precede it
	for own >= 0 && !slices.Contains(s.events[own].who, who) {
		own--
	}
	if own >= 0 && to != "" && s.events[own].text == text && len(s.events[own].who) == 1 {
		s.events[own].to = append(s.events[own].to, to)
		return
	}
	for i := own + 1; i < len(s.events); i++ {
		if e := &s.events[i]; e.text == text && slices.Equal(e.to, []NodeID{to}) {
			e.who = append(e.who, who)
			return
		}
	}
	s.events = append(s.events, event{[]NodeID{who}, []NodeID{to}, text})
}

// write formats the events of one moment, with the time since the command.
func (s *scenario) write() {
	at := fmt.Sprintf("%d ms", (s.eventsAt - s.began).Milliseconds())
	for _, e := range s.events {
		s.out = append(s.out, wrap(fmt.Sprintf("%9s  ", at), e.String())...)
		at = ""
	}
	s.events, s.eventsAt = nil, s.now
}

// wrap cuts a text into lines of at most 100 columns.
func wrap(line, text string) (lines []string) {
	for word := range strings.FieldsSeq(text) {
		if utf8.RuneCountInString(line+word) > 100 {
			lines = append(lines, strings.TrimRight(line, " "))
			line = strings.Repeat(" ", 15)
		}
		line += word + " "
	}
	return append(lines, strings.TrimRight(line, " "))
}

// observed is the part of a node's state whose changes are recorded.
type observed struct {
	term   Term
	role   string
	leader NodeID
	base   Index
	log    []Entry
}

func observe(c *core.Core) observed {
	g := observed{term: c.Term, role: "candidate", base: c.Log.Base}
	g.log = c.Log.Slice(c.Log.Base, c.Log.Last())
	if c.Leading() != nil {
		g.role = "leader"
	} else if f := c.Following(); f != nil {
		g.role, g.leader = "follower", f.Leader
	}
	return g
}

// recordChanges records how a node has changed since it was last observed.
func (s *scenario) recordChanges(p *scenarioNode) {
	old, g := p.seen, observe(p.core)
	p.seen = g
	switch {
	case g.term == old.term && g.role == old.role && g.leader == old.leader:
	case g.leader != "":
		s.say(p.id, "follows %s in term %d", g.leader, g.term)
	case g.role == "leader":
		s.say(p.id, "becomes the leader of term %d", g.term)
	case g.role == "candidate":
		s.say(p.id, "becomes a candidate in term %d", g.term)
	case old.role != "follower":
		s.say(p.id, "becomes a follower in term %d", g.term)
	default:
		s.say(p.id, "enters term %d", g.term)
	}
	if g.base != old.base {
		s.say(p.id, "drops the log up to %d", g.base)
		old.log = old.log[min(g.base-old.base, Index(len(old.log))):]
	}
	same := 0
	for same < min(len(old.log), len(g.log)) && old.log[same].Term == g.log[same].Term {
		same++
	}
	if same < len(old.log) {
		s.say(p.id, "removes from %d on: %s", old.log[same].Index, list(old.log[same:]))
	}
	if same < len(g.log) {
		s.say(p.id, "appends from %d on: %s", g.log[same].Index, list(g.log[same:]))
	}
}

func (s *scenario) recordOutcome(p *scenarioNode, o Outcome) {
	answer := "done"
	request := p.requests[o.Ticket]
	if o.Err != nil {
		answer = strings.TrimPrefix(o.Err.Error(), "raft: ")
	} else if request == "read" {
		answer = p.state()
	}
	s.say(p.id, "answers %q: %s", request, answer)
}

func (p *scenarioNode) state() string { return fmt.Sprintf("the state is %v", p.commands) }

// String formats an event as a sentence.
func (e event) String() string {
	verb, rest, _ := strings.Cut(e.text, " ")
	switch {
	case e.to[0] != "":
		return join(e.who) + " → " + join(e.to) + ": " + e.text
	case len(e.who) == 1:
		return join(e.who) + " " + e.text
	}
	rest = strings.NewReplacer("a candidate", "candidates", "a follower", "followers").Replace(rest)
	return join(e.who) + " " + strings.TrimSuffix(verb, "s") + " " + rest
}

// list formats entries with their terms and contents.
func list(entries []Entry) (text string) {
	if len(entries) == 0 {
		return "no entries"
	}
	for _, e := range entries {
		text += fmt.Sprintf(" %d", e.Term)
		switch {
		case e.Config != nil:
			text += ":{" + e.Config.String() + "}"
		case isOld(e):
		case e.Request == core.RequestID{} && len(e.Command) == 0:
			text += ":no-op"
		default:
			text += ":" + string(e.Command)
		}
	}
	return text[1:]
}

// isOld reports whether an entry comes from a "log" command.
func isOld(e Entry) bool { return strings.HasPrefix(string(e.Command), "old") }

// position formats an entry's index and term.
func position(i Index, term Term) string {
	if i == 0 {
		return "0"
	}
	return fmt.Sprintf("%d (term %d)", i, term)
}

// describe formats a message.
func describe(m Message) string {
	name := fmt.Sprintf("%T", m.Body)
	name = name[strings.Index(name, ".")+1:]
	text := fmt.Sprintf("%s in term %d", name, m.Term)
	switch body := m.Body.(type) {
	case core.VoteRequest:
		if m.Wanted {
			text += ", which the leader wants"
		}
		return text + ", last entry " + position(body.LastIndex, body.LastTerm)
	case PreVoteRequest:
		return text + ", last entry " + position(body.Vote.LastIndex, body.Vote.LastTerm)
	case core.VoteReply:
		return text + ", " + yesOrNo(body.Granted)
	case PreVoteReply:
		return text + ", " + yesOrNo(body.Granted)
	case core.AppendRequest:
		return fmt.Sprintf("%s, after %s: %s; commit %d",
			text, position(body.PrevIndex, body.PrevTerm), list(body.Entries), body.Commit)
	case core.AppendReply:
		if body.Success {
			return fmt.Sprintf("%s, yes, up to %d", text, body.Match)
		}
		return fmt.Sprintf("%s, no, at best up to %s", text, position(body.Match, body.MatchTerm))
	case ReadReply:
		return text + describeRead(body)
	case ProposeRequest:
		for _, c := range body.Commands {
			text += ", " + string(c.Command)
			if c.Change != nil {
				text += fmt.Sprint(c.Change.Kind, " ", c.Change.Nodes)
			}
		}
	case InstallSnapshot:
		return fmt.Sprintf("%s, up to index %d: bytes %d to %d of %d",
			text, body.Index, body.Offset, body.Offset+len(body.Data), body.Size)
	case ChunkReply:
		return fmt.Sprintf("%s, has %d bytes", text, body.Received)
	}
	return text
}

func describeRead(m ReadReply) string {
	if m.Index == 0 {
		return ", still in this term"
	}
	if m.Commit == 0 {
		return fmt.Sprintf(", up to %d", m.Index)
	}
	return fmt.Sprintf(", up to %d, commit %d", m.Index, m.Commit)
}

func yesOrNo(granted bool) string {
	if granted {
		return "yes"
	}
	return "no"
}

func join(ids []NodeID) string { return strings.Trim(fmt.Sprint(ids), "[]") }

// recordState records the state of all live nodes.
func (s *scenario) recordState() {
	verbs := map[string]string{"leader": "leads", "follower": "follows", "candidate": "stands"}
	for _, id := range s.ids {
		if p := s.nodes[id]; p.node != nil {
			g := observe(p.core)
			s.say(id, "%s in term %d, log %s; committed up to %d",
				verbs[g.role], g.term, list(g.log), p.core.Commit)
		}
	}
}
