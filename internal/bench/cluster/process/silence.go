package process

import (
	"os"

	"maelraft/internal/base/diagnose"
	"maelraft/internal/base/proc"
)

// silence returns the present state of a node's streams.
func (p *process) silence() (s diagnose.Silence) {
	s.Unfinished, _ = p.unended.Unfinished()
	s.Lines = p.unended.Lines()
	if pipe, ok := p.Stdin.(*os.File); ok && proc.KnowsUnread {
		s.Unread = int64(proc.Unread(pipe))
		s.Sent, _ = p.input.Sent()
	}
	return s
}

// Stalled describes the input that a running node has left unread and the line that it has left
// unfinished, or returns "". It ignores what is so recent that the node may be working on it.
func (c *Cluster) Stalled(id string) string {
	p := c.process(id)
	if p.ctx.Err() != nil {
		return "" // a kill can cut a line short
	}
	s := p.silence()
	if _, recent := p.input.Sent(); s.Unread <= recent {
		s.Unread = 0
	}
	if _, stale := p.unended.Unfinished(); !stale {
		s.Unfinished = nil
	}
	return s.Evidence()
}
