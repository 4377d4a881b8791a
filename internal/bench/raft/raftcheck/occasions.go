package raftcheck

// occasional is what a run may lack merely because it is short.
const occasional = needMessages | needVotes | needLeader | needLastLog | needPrevLog | needEntries |
	needAcknowledgements | needCommits | needOperations

// Lack says why a rule was not checked.
type Lack struct {
	// Reason is the rule's Why without its Example, which differs between runs with the same lack.
	Reason  string
	Example string // an unreadable message, or ""
	// NoOccasion reports that the run only has no message to which the rule applies. Otherwise the
	// rule was switched off, so that the run may have broken it unnoticed.
	NoOccasion bool
	// Optional reports that a correct Raft may have the lack.
	Optional bool
	// Refutable reports that findings were withdrawn, because an unreadable message may refute them.
	Refutable bool
}

// String returns the reason with its example, or "" for the zero Lack.
func (l Lack) String() string {
	if l.Example == "" {
		return l.Reason
	}
	return l.Reason + " (" + l.Example + ")"
}
