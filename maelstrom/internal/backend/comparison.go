package backend

import "context"

// Comparer is a Backend that can compare the states of its cluster's members.
type Comparer interface {
	// Compare returns a comparison that begins after the call. It fails unless the node leads.
	Compare(ctx context.Context) (*Comparison, error)
}

// OutvotedText says why a node refuses clients after a comparison.
const OutvotedText = "this node's state differs from that of the majority"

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
	Run     uint64  `json:"run"` // it grows with each start of the member; 0 if unknown
	Verdict Verdict `json:"verdict"`
	Hash    string  `json:"hash"`   // empty if the member has given none
	Reason  string  `json:"reason"` // for Unknown, or a limit of Same
	// Remedy is set for Differs, and for Unknown if the state may differ and another comparison
	// will not tell.
	Remedy string `json:"remedy"`
}

// Add adds a member to a comparison that has begun with the verdict Same.
func (c *Comparison) Add(m Compared) {
	if m.Verdict != Same && c.Verdict != Differs {
		c.Verdict = m.Verdict
	}
	c.Members = append(c.Members, m)
}

// WithoutRestarted returns a copy that has no verdict on the members that have restarted since
// their hash: the new process has built its state anew. c may be nil.
func (c *Comparison) WithoutRestarted(hasRestarted func(Compared) bool) *Comparison {
	if c == nil {
		return nil
	}
	current := &Comparison{Index: c.Index, Age: c.Age, Verdict: Same}
	for _, m := range c.Members {
		if m.Hash != "" && hasRestarted(m) {
			m = Compared{Name: m.Name, ID: m.ID, Verdict: Unknown, Reason: "restarted since"}
		}
		current.Add(m)
	}
	return current
}

// With returns the names of the members that have a verdict. c may be nil.
func (c *Comparison) With(v Verdict) []string {
	return c.names(func(m Compared) bool { return m.Verdict == v })
}

// MayDiffer returns the names of the members whose state differs or may differ. c may be nil.
func (c *Comparison) MayDiffer() []string {
	return c.names(func(m Compared) bool { return m.Remedy != "" })
}

func (c *Comparison) names(matches func(Compared) bool) (names []string) {
	if c == nil {
		return nil
	}
	for _, m := range c.Members {
		if matches(m) {
			names = append(names, m.Name)
		}
	}
	return names
}

// Remedy returns that of a member that differs, or else of one that may, or "".
func (c *Comparison) Remedy() (remedy string) {
	for _, m := range c.Members {
		if m.Verdict == Differs || remedy == "" {
			remedy = m.Remedy
		}
	}
	return remedy
}
