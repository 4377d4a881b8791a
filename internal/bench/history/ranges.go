package history

import (
	"cmp"
	"iter"
	"slices"
	"sort"
)

// Ranges is a set of integers, stored as sorted ranges that neither overlap nor touch. Any run of
// consecutive integers takes a single range.
type Ranges []Range

// Range is the integers from From to To, inclusive.
type Range struct{ From, To int }

// NewRanges returns the set of the given integers, and the set of those that occur more than once.
func NewRanges(integers ...int) (all, twice Ranges) {
	var parts Ranges
	for _, n := range integers {
		parts = parts.append(Range{n, n})
	}
	return parts.normalize()
}

// append adds a range at the end, merging it with the last range if they are adjacent.
func (r Ranges) append(next Range) Ranges {
	if last := len(r) - 1; last >= 0 && r[last].To+1 == next.From && next.From > r[last].From {
		r[last].To = next.To
		return r
	}
	return append(r, next)
}

// normalize sorts r in place. It returns the union of the ranges, and the integers that are in more
// than one of them.
func (r Ranges) normalize() (all, twice Ranges) {
	byFrom := func(a, b Range) int { return cmp.Compare(a.From, b.From) }
	if !slices.IsSortedFunc(r, byFrom) {
		slices.SortFunc(r, byFrom)
	}
	for _, next := range r {
		last := len(all) - 1
		if last < 0 || all[last].To < next.From {
			all = all.append(next)
			continue
		}
		if more := (Range{next.From, min(next.To, all[last].To)}); len(twice) == 0 ||
			twice[len(twice)-1].To < more.From {
			twice = twice.append(more)
		} else {
			twice[len(twice)-1].To = max(twice[len(twice)-1].To, more.To)
		}
		all[last].To = max(all[last].To, next.To)
	}
	return slices.Clip(all), slices.Clip(twice)
}

// Plus returns the union of two sets.
func (r Ranges) Plus(other Ranges) Ranges {
	parts := make(Ranges, 0, len(r)+len(other))
	for len(r) > 0 && len(other) > 0 {
		if r[0].From <= other[0].From {
			parts, r = append(parts, r[0]), r[1:]
		} else {
			parts, other = append(parts, other[0]), other[1:]
		}
	}
	all, _ := append(append(parts, r...), other...).normalize()
	return all
}

// Add adds the elements of other to r, in place. Its cost depends only on the ranges of r from the
// smallest new element on, so a set can grow at its end in many small steps.
func (r *Ranges) Add(other Ranges) {
	if len(other) > 0 {
		i := r.firstReaching(other[0].From - 1) // a range that touches it must be merged
		*r = append((*r)[:i], (*r)[i:].Plus(other)...)
	}
}

// firstReaching returns the index of the first range that ends at n or later, or len(r).
func (r Ranges) firstReaching(n int) int {
	return sort.Search(len(r), func(i int) bool { return r[i].To >= n })
}

// And returns the intersection of two sets.
func (r Ranges) And(other Ranges) Ranges { return r.Minus(r.Minus(other)) }

// Minus returns the elements of r that are not in other.
func (r Ranges) Minus(other Ranges) Ranges {
	var left Ranges
	for _, part := range r {
		other = other[other.firstReaching(part.From):]
		for _, hole := range other {
			if hole.From > part.To {
				break
			}
			if hole.From > part.From {
				left = append(left, Range{part.From, hole.From - 1})
			}
			part.From = hole.To + 1
			if hole.To >= part.To {
				break
			}
		}
		if part.From <= part.To {
			left = append(left, part)
		}
	}
	return left
}

// Has reports whether n is in the set.
func (r Ranges) Has(n int) bool {
	i := r.firstReaching(n)
	return i < len(r) && r[i].From <= n
}

// First returns a set with only the smallest element, or nil if r is empty.
func (r Ranges) First() Ranges {
	if len(r) == 0 {
		return nil
	}
	return Ranges{{r[0].From, r[0].From}}
}

// Len returns how many integers are in the set.
func (r Ranges) Len() int {
	n := 0
	for _, part := range r {
		n += part.To - part.From + 1
	}
	return n
}

// All iterates over the integers in ascending order.
func (r Ranges) All() iter.Seq[int] {
	return func(yield func(int) bool) {
		for _, part := range r {
			for n := part.From; n <= part.To; n++ {
				if !yield(n) {
					return
				}
			}
		}
	}
}
