package search

import "maelraft/internal/bench/raft/raftmsg"

// leaders is what the messages show of who leads. It only steers the scheduler, so it may be wrong.
type leaders struct {
	// lastLed is the last term in which each node has acted as the leader.
	lastLed map[string]int64
	// active has the nodes that have neither restarted nor shown a later term since. A leader that
	// is cut off stays active beside its successor.
	active map[string]bool
	// latest is the leader of the highest term.
	latest string
	// predecessor is the other node that was the latest leader before it.
	predecessor string
}

func newLeaders() leaders {
	return leaders{lastLed: map[string]int64{}, active: map[string]bool{}}
}

// observe records a message that a node has sent, and reports whether it shows a new leader.
func (l *leaders) observe(node string, m *raftmsg.Message) (isElected bool) {
	switch m.Kind {
	case 0, raftmsg.PreVote, raftmsg.PreVoteReply:
		return false // the term, if there is one, need not be the sender's
	case raftmsg.AppendEntries, raftmsg.InstallSnapshot:
		if last, hasLed := l.lastLed[node]; hasLed && m.Term <= last {
			return false
		}
		if node != l.latest && m.Term >= l.lastLed[l.latest] {
			l.predecessor, l.latest = l.latest, node
		}
		l.lastLed[node], l.active[node] = m.Term, true
		return true
	default:
		if m.Term > l.lastLed[node] {
			l.stepDown(node)
		}
		return false
	}
}

func (l *leaders) hasPredecessor() bool { return l.predecessor != "" }

func (l *leaders) stepDown(node string) { delete(l.active, node) }

func (l *leaders) leads(node string) bool { return l.active[node] }

func (l *leaders) hasLed(node string) bool {
	_, ok := l.lastLed[node]
	return ok
}
