package counters

import (
	"math"
	"math/big"

	"maelraft/internal/bench/history"
)

// sums is the set of values that a counter can have when the outcome of some adds is unknown.
type sums struct {
	least, most int
	above       *big.Int // bit i stands for least+i; nil if there are too many to keep
}

// maxSpan is the largest distance between the lowest and the highest sum for which the set is
// exact. Beyond it, every value in between counts as possible.
const maxSpan = 1 << 24

// sumsOf returns the possible sums. Indeterminate adds may or may not count; all others count.
func sumsOf(adds []Add, indeterminate func(Add) bool) sums {
	s := sums{above: big.NewInt(1)}
	for _, a := range adds {
		if !indeterminate(a) {
			s.least, s.most = s.least+a.Delta, s.most+a.Delta
			continue
		}
		// Omitting a negative delta raises the sum, so the bit set shifts by the absolute value.
		s.least, s.most = s.least+min(a.Delta, 0), s.most+max(a.Delta, 0)
		if span := s.most - s.least; span < 0 || span > maxSpan {
			s.above = nil
		}
		if s.above != nil {
			s.above.Or(s.above, new(big.Int).Lsh(s.above, uint(max(a.Delta, -a.Delta))))
		}
	}
	return s
}

// mayOverflow reports whether the distance between two sums of the adds can exceed an int.
func mayOverflow(adds []Add) bool {
	var total uint
	for _, a := range adds {
		if total += uint(max(a.Delta, -a.Delta)); total > math.MaxInt {
			return true
		}
	}
	return false
}

// bounds returns the first and the last value of each range of possible sums.
func (s sums) bounds() []int {
	bounds := []int{s.least}
	for i := 0; s.above != nil && i < s.most-s.least; i++ {
		if next := s.above.Bit(i + 1); next != s.above.Bit(i) {
			bounds = append(bounds, s.least+i+int(next))
		}
	}
	return append(bounds, s.most)
}

// has reports whether a value is a possible sum.
func (s sums) has(value int) bool {
	if value < s.least || value > s.most {
		return false
	}
	return s.above == nil || s.above.Bit(value-s.least) == 1
}

// nearest returns the possible sum that is nearest to a value: the value itself if it is possible.
func (s sums) nearest(value int) int {
	value = min(max(value, s.least), s.most)
	if s.above == nil {
		return value
	}
	for d := 0; ; d++ {
		for _, sum := range []int{value - d, value + d} {
			if sum >= s.least && s.above.Bit(sum-s.least) == 1 {
				return sum
			}
		}
	}
}

// maxDifference is the largest error in a sum for which the check looks for the missing adds.
const maxDifference = 100

// canAddUpTo reports whether some of the acknowledged positive deltas add up to sum. It reports
// false for a sum above maxDifference.
func canAddUpTo(adds []Add, sum int) bool {
	if sum < 0 || sum > maxDifference {
		return false
	}
	reached := make([]bool, sum+1)
	reached[0] = true
	for _, a := range adds {
		if a.Outcome != history.OK || a.Delta <= 0 {
			continue
		}
		for to := sum; to >= a.Delta; to-- {
			reached[to] = reached[to] || reached[to-a.Delta]
		}
	}
	return reached[sum]
}
