package session

// Requests in flight overtake each other, so even the IDs of a counter do not reach the log in
// order. A trend therefore divides a client's requests into rounds. A request is out of order if
// its ID is below one from before the previous round, as nearly all random or decreasing IDs are.
const (
	// A round has a quarter of the client's requests so far, within these bounds.
	minRound, maxRound = 4, 1024
	// A request in order adds 1 to the score, and any other subtracts this.
	disorderPenalty = 4
	// maxScore bounds the score in both directions, so that it follows a client that changes.
	maxScore = 1024
	// increasingScore is too high for random IDs to reach, and is reached by increasing ones before
	// their idSet has gaps.
	increasingScore = 24
)

// trend tells whether a client's IDs increase.
type trend struct {
	count    uint64 // of the requests
	roundEnd uint64 // the count at which the current round ends
	// The highest ID so far, before the current round, and before the previous one.
	high, beforeCurrent, beforePrevious uint64
	score                               int64
}

func (t *trend) isIncreasing() bool { return t.score >= increasingScore }

func (t *trend) add(id uint64) {
	if t.count >= t.roundEnd {
		t.beforePrevious = t.beforeCurrent
		t.beforeCurrent = t.high
		t.roundEnd = t.count + min(max(t.count/4, minRound), maxRound)
	}
	t.count++
	t.high = max(t.high, id)
	if id < t.beforePrevious {
		t.score = max(t.score-disorderPenalty, -maxScore)
	} else {
		t.score = min(t.score+1, maxScore)
	}
}

func (t *trend) appendTo(out []byte) []byte {
	return appendNumbers(out,
		t.count, t.roundEnd, t.high, t.beforeCurrent, t.beforePrevious, uint64(t.score+maxScore))
}

func readTrend(r *reader) trend {
	return trend{
		count: r.number(), roundEnd: r.number(),
		high: r.number(), beforeCurrent: r.number(), beforePrevious: r.number(),
		score: int64(r.number()) - maxScore,
	}
}
