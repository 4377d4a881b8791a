package stderr

import (
	"io"
	"slices"
	"strings"
)

// Kind stands for the exceptions in a log that come from one place in the program.
type Kind struct {
	First string // the first of them that is whole, or else the first, in one line
	Count int
}

// Kinds returns the kinds of the exceptions in a log, in the order of their first appearance. Those
// with a trace come first, because the others may only be lines that look like an exception. Of
// a chain in Python, only the last exception counts.
func Kinds(log io.Reader) []Kind {
	var all []*exception
	tail := Tail{started: func(e *exception) { all = append(all, e) }}
	_, _ = io.Copy(&tail, log) // a part of the log is evidence too
	tail.Flush()
	all = slices.DeleteFunc(all, (*exception).wasCaught)
	examples := wholeExamples(all)
	var kinds []Kind
	index := map[string]int{}
	for _, traced := range []bool{true, false} {
		for _, e := range all {
			if e.hasTrace() != traced {
				continue
			}
			if i := slices.IndexFunc(examples, e.isLike); i >= 0 {
				e = examples[i]
			}
			if _, seen := index[e.kind()]; !seen {
				index[e.kind()], kinds = len(kinds), append(kinds, Kind{First: e.String()})
			}
			kinds[index[e.kind()]].Count++
		}
	}
	return kinds
}

// wholeExamples returns, for each place, the first exception with a message and its own frames.
func wholeExamples(all []*exception) (examples []*exception) {
	for _, e := range all {
		if e.hasPlace() && e.message != "" && !slices.ContainsFunc(examples, e.isLike) {
			examples = append(examples, e)
		}
	}
	return examples
}

// isLike reports whether an exception is of the kind of a whole one.
func (e *exception) isLike(whole *exception) bool {
	if e.isMixed() {
		return e.name() == whole.name() && e.sharedPlaces[whole.kind()]
	}
	return e.kind() == whole.kind()
}

// kind returns the innermost place of an exception, or else its name. The rest of its message, and
// a thread's name, vary with the request.
func (e *exception) kind() string {
	if e.hasPlace() {
		return e.places[0]
	}
	return e.name()
}

func (e *exception) name() string {
	name, _, _ := strings.Cut(e.message, ":")
	return name
}
