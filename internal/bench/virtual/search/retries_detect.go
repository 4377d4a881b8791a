package search

import (
	"slices"

	"maelraft/internal/bench/virtual"
)

// detectRetries reports whether a follower repeats a forwarded write or cas that is lost, either
// after a while or for a new leader. Its clusters are neither counted nor judged, so they do not
// change the outcome for a Raft that never retries.
func (s *search) detectRetries() (isRepeated bool, err error) {
	for _, kind := range []virtual.Kind{virtual.Write, virtual.CAS} {
		for _, elects := range []bool{false, true} {
			o := forwardingOpening(func(r *retryScript) {
				isRepeated = r.loseRequest(kind, elects)
			})
			if _, err := o.explore(s.drivers[0], s.Config, 0); isRepeated || err != nil {
				return isRepeated, err
			}
		}
	}
	return false, nil
}

// loseRequest gives the follower a request, and reports whether it forwards that a second time.
func (r *retryScript) loseRequest(kind virtual.Kind, elects bool) bool {
	request := r.newWrite(r.follower, 0)
	if kind == virtual.CAS {
		request.Do, request.From = kind, r.value
	}
	r.act(request)
	r.work()
	if r.isAnswered() { // it has refused the request
		return false
	}
	if elects {
		r.install(r.laggard)
	}
	isRepeated := func() bool {
		all := r.attempts()
		return slices.ContainsFunc(all, func(m *virtual.Message) bool {
			return m.Type == all[0].Type && m.SentAt > all[0].SentAt
		})
	}
	r.wait(func() bool { return isRepeated() || r.isAnswered() })
	return isRepeated()
}
