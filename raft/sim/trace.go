package sim

import (
	"fmt"
	"strings"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
)

// Violation is the first rule that a run violated.
type Violation struct {
	At     time.Duration
	Rule   string // the name of the property, such as "election safety"
	Detail string
}

// Error returns the rule, the virtual time and the details.
func (v *Violation) Error() string { return fmt.Sprintf("%s at %v: %s", v.Rule, v.At, v.Detail) }

// Violate records a violation and ends the run. Tests may call it for their own rules. Only the
// first violation is kept.
func (c *Cluster[C, R]) Violate(rule, format string, args ...any) {
	if c.violation == nil {
		c.violation = &Violation{At: c.now, Rule: rule, Detail: fmt.Sprintf(format, args...)}
		c.note("BROKEN: %v", c.violation)
	}
}

// Note adds a line to the trace.
func (c *Cluster[C, R]) Note(format string, args ...any) { c.note(format, args...) }

func (c *Cluster[C, R]) note(format string, args ...any) {
	if c.Trace != nil {
		c.Trace(fmt.Sprintf("%12v  %s", c.now, fmt.Sprintf(format, args...)))
	}
}

// traceChanges logs changes of a node's role, term, configuration and commit index.
func (c *Cluster[C, R]) traceChanges(m *member[C, R], v *raft.View) {
	if c.Trace == nil {
		return
	}
	old := &m.seen
	if v.Role != old.Role || v.Term != old.Term {
		c.note("%s is %s in term %d", m.id, v.Role, v.Term)
	}
	if len(old.Configurations) > 0 && v.Configuration.Index != old.Configuration.Index {
		c.note("%s uses the configuration at index %d: %v", m.id, v.Configuration.Index, &v.Configuration)
	}
	if v.Commit != old.Commit {
		c.note("%s has commit index %d", m.id, v.Commit)
	}
}

// describe summarizes a message in one line.
func describe(m raft.Message) string {
	var text string
	switch b := m.Body.(type) {
	case core.AppendRequest:
		var entries []string
		for _, e := range b.Entries {
			entries = append(entries, fmt.Sprintf("%d/%d(%s#%d)", e.Index, e.Term, e.Request.Node, e.Request.Seq))
		}
		text = fmt.Sprintf("{Prev:%d/%d Entries:%v Commit:%d}", b.PrevIndex, b.PrevTerm, entries, b.Commit)
	case raft.ProposeRequest:
		var commands []string
		for _, c := range b.Commands {
			text := fmt.Sprintf("%d:%.80q", c.Seq, c.Command)
			if c.Change != nil {
				text += fmt.Sprintf("%+v", *c.Change)
			}
			commands = append(commands, text)
		}
		text = fmt.Sprintf("{After:%d Config:%d Commands:%v}", b.After, b.Config, commands)
	case raft.InstallSnapshot:
		text = fmt.Sprintf("{Last:%d/%d Offset:%d Length:%d Size:%d}",
			b.Index, b.Term, b.Offset, len(b.Data), b.Size)
	default:
		text = fmt.Sprintf("%+v", b)
	}
	kind := fmt.Sprintf("%T", m.Body)
	return fmt.Sprintf("%s>%s in term %d: %s%s", m.From, m.To, m.Term, kind[strings.Index(kind, ".")+1:], text)
}

// describeNode summarizes the state of a node.
func describeNode(s *raft.Status) string {
	return fmt.Sprintf("%s{Term:%d VotedFor:%s Leader:%s Last:%d/%d Commit:%d}",
		s.Role, s.Term, s.VotedFor, s.Leader, s.Last, s.LastTerm, s.Commit)
}
