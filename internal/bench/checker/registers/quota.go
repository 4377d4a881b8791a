package registers

// This file limits the work of a check. It counts steps and reads no clock, so a history gets the
// same verdict and the same example on every machine, however busy that is.

const (
	// second is roughly the number of steps that one core takes in a second. It is only a unit for
	// the limits.
	second = 100_000_000
	// checkSteps is what the keys share, for both verdicts.
	checkSteps = 120 * second
	// keySteps is what one key may use for one verdict.
	keySteps = 30 * second
	// stepsPerOp is what each operation adds to both, so that length alone never ends a search.
	stepsPerOp = second / 5000
)

// The costs of the parts of a search, in steps. They keep the time of a step roughly constant.
const (
	prepareCost   = 100 // passing an operation to porcupine
	stateCost     = 100 // making and storing a state
	candidateCost = 10  // making a candidate
	stepCost      = 6   // trying an operation in a state
)

// quota is a number of steps that may still be taken. It is not safe for concurrent use.
type quota struct {
	left  int64
	whole *quota // what this quota is a part of, or nil
}

// upTo returns a part of q. The steps that the part uses also count against q.
func (q *quota) upTo(steps int64) *quota { return &quota{left: min(steps, q.left), whole: q} }

// percent returns a part of what is left of q.
func (q *quota) percent(share int64) *quota { return q.upTo(q.left / 100 * share) }

func (q *quota) use(steps int64) {
	for ; q != nil; q = q.whole {
		q.left -= steps
	}
}

func (q *quota) isUsedUp() bool { return q.left <= 0 }
