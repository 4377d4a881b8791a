package scenario

import "slices"

// newSplitTerms returns the terms of this attempt in which several nodes campaigned and none won,
// unless an earlier step has them. Such a term counts once a later one has a leader, because a late
// vote could decide it until then.
func (s *Script) newSplitTerms() (terms []int64) {
	_, current := s.Leader()
	firstCandidate := map[int64]string{}
	for _, m := range s.Seen(RequestVote, Not(AfterTerm(current-1))) {
		if firstCandidate[m.Term] == "" {
			firstCandidate[m.Term] = m.From
		}
		if m.From == firstCandidate[m.Term] || s.toldTerms[m.Term] {
			continue
		}
		s.toldTerms[m.Term] = true
		if len(s.Seen(Leading, InTerm(m.Term))) == 0 {
			terms = append(terms, m.Term)
		}
	}
	slices.Sort(terms)
	return terms
}
