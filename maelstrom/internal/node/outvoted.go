package node

import (
	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/jsontype"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/node/request"
)

// This file keeps clients from the state of a node that a comparison has outvoted. Barriers and
// backups still work, because operators need them, and the majority may be the wrong side.

var refusedAsOutvoted = request.Rejected(official.TemporarilyUnavailable,
	"not executed: "+backend.OutvotedText+"; ask another node")

// canBeOutvoted reports whether another hash proves another state. A service's own encoding of
// its machine or of its stored results may give equal states different bytes.
func (n *Node) canBeOutvoted() bool {
	s := &n.cfg.Service
	return s.canonicalState || n.source.IsCanonical() && jsontype.IsCanonical(s.results.Type)
}

// unlessOutvoted withholds the outcome of a request if the node has been outvoted since it began.
func (n *Node) unlessOutvoted(
	r *request.Request, done func(request.Outcome),
) func(request.Outcome) {
	return func(o request.Outcome) {
		switch {
		case !n.comparer.IsOutvoted():
			done(o)
		case r.IsReadOnly():
			done(refusedAsOutvoted)
		default: // the write may be in the log
			done(request.Rejected(official.Crash,
				"the outcome is unknown: "+backend.OutvotedText+"; retry at another node"))
		}
	}
}
