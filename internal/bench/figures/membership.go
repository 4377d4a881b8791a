package figures

import (
	"slices"

	"maelraft/internal/bench/cluster/members"
)

// Membership counts the outcomes of the membership nemesis. Each retry counts as a request.
type Membership struct {
	// Asked counts change requests. Each is Done, Refused (it will not happen) or Unknown.
	Asked   int `json:"asked"`
	Done    int `json:"done"`
	Refused int `json:"refused"`
	Unknown int `json:"unknown"`
	// Errors counts the failed requests by error name. Moves counts the completed moves by kind.
	Errors map[string]int `json:"errors,omitempty"`
	Moves  map[string]int `json:"moves,omitempty"`
	// Sizes lists the numbers of voters that were seen, witnesses included.
	Sizes []int `json:"sizes"`
	// Last lists the voters of the last configuration that was seen.
	Last []string `json:"last_voters"`
}

// newMembership counts the outcomes of calls. Initially all nodes are voters.
func newMembership(nodes []string, calls []*members.Call) *Membership {
	f := &Membership{Errors: map[string]int{}, Moves: map[string]int{}, Sizes: []int{len(nodes)}, Last: nodes}
	for _, c := range calls {
		if c.Answer != nil {
			f.Last = c.Answer.Voters
			f.Sizes = append(f.Sizes, len(f.Last))
		}
		if !c.AsksForChange() {
			continue
		}
		f.Asked++
		switch c.End() {
		case members.ChangeDone:
			f.Done++
			if c.Type != members.AdminAddLearner { // only the first step of a join
				f.Moves[c.Move]++
			}
			continue
		case members.ChangeRefused:
			f.Refused++
		case members.ChangeUnknown:
			f.Unknown++
		}
		f.Errors[c.Outcome()]++
	}
	slices.Sort(f.Sizes)
	f.Sizes = slices.Compact(f.Sizes)
	return f
}
