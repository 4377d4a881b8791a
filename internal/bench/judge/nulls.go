package judge

import (
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
)

// Maelstrom's schemas accept null for an empty list, which is how Go encodes a nil slice. The bench
// reads it as empty, and only notes it: a missing element is still found by the checker.

// hasNullList reports whether a reply to an operation had null in place of a list.
func hasNullList(o *history.Op) bool {
	if o.NullReply != nil {
		return o.NullReply.Mild
	}
	set, isSet := o.Entry().Value.(*history.Compact) // a lenient client keeps the null
	return isSet && o.Outcome == history.OK && !set.Given
}

// CountNullLists counts the replies that had null in place of a list.
func CountNullLists(h *history.History) (count int) {
	for _, o := range h.Ops {
		if hasNullList(o) {
			count++
		}
	}
	return count
}

// withoutNullLists removes the causes that releases up to 6 have stored for such replies. The
// checker counts the other malformed replies again.
func withoutNullLists(all result.Causes, h *history.History) result.Causes {
	nulls := slices.DeleteFunc(slices.Clone(h.Ops), func(o *history.Op) bool {
		return !hasNullList(o)
	})
	return slices.DeleteFunc(all, func(c result.Cause) bool {
		quotesReply := func(o *history.Op) bool {
			return o.NullReply != nil && strings.Contains(c.Text, o.NullReply.Text)
		}
		countsThem := len(nulls) > 0 && subjectOf(c).Name == checker.MalformedReply
		return countsThem || slices.ContainsFunc(nulls, quotesReply)
	})
}
