package overlay

import "time"

// moment is a time on the node's clock, with the link timeout at that time.
type moment struct{ at, timeout time.Duration }

// never is longer ago than any number of timeouts.
var never = moment{at: -1 << 62, timeout: 1}

// since returns how many link timeouts have passed since an earlier moment. A timeout that has
// grown meanwhile does not count: the first round trip through a relay lengthens it, and would
// revive the cut link. One that has shrunk counts, so that a pause ends when a slow network has
// become fast.
func (now moment) since(earlier moment) float64 {
	return float64(now.at-earlier.at) / float64(max(min(earlier.timeout, now.timeout), 1))
}
