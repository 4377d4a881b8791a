package backend

import "context"

// Comparer is a Backend that can compare the states of its cluster's members.
type Comparer interface {
	// Compare returns a comparison that begins after the call. It fails unless the node leads.
	Compare(ctx context.Context) (*Comparison, error)
}

// Verdict is the result of a comparison, for one member or for all.
type Verdict string

// The verdicts.
const (
	Same    Verdict = "same"
	Differs Verdict = "differs"
	Unknown Verdict = "unknown" // not compared
)

// Comparison says whether the members had the same state after one entry. It is the field
// comparison of status_ok and of status --json.
type Comparison struct {
	Index uint64 `json:"index"`
	Age   int64  `json:"age_ms"`
	// Verdict is Differs if that of any member is, and Same if those of all are.
	Verdict Verdict `json:"verdict"`
	// Members are sorted by name. Witnesses have no state, and are left out.
	Members []Compared `json:"members"`
}

// Compared is one member in a Comparison.
type Compared struct {
	Name    string  `json:"name"`
	ID      string  `json:"id"`
	Verdict Verdict `json:"verdict"`
	Hash    string  `json:"hash"`   // empty if the member has given none
	Reason  string  `json:"reason"` // for Unknown, or a limit of Same
}

// With returns the names of the members that have a verdict. c may be nil.
func (c *Comparison) With(v Verdict) (names []string) {
	if c == nil {
		return nil
	}
	for _, m := range c.Members {
		if m.Verdict == v {
			names = append(names, m.Name)
		}
	}
	return names
}

// DifferenceRemedy is the way back from states that differ. To replace a member is not enough: the
// new one replays the leader's log, and may differ again.
const DifferenceRemedy = "The usual causes are an Apply that is not deterministic, a Snapshot " +
	"that omits state, and a request that was sent before an upgrade was complete. The majority " +
	"need not be right. Stop the clients, run backup with the address of the member whose state " +
	"you keep, fix the service, and restore all members from that backup, into new directories."
