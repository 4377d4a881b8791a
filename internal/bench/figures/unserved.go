package figures

import (
	"cmp"
	"maps"
	"slices"

	"maelraft/internal/bench/history"
)

// Unserved counts the requests that were not served, whether or not they may have had an effect. A
// checker accepts any number of them, so a valid verdict alone would hide them.
type Unserved struct {
	Count  int          `json:"count"`
	Of     int          `json:"of"`               // all requests
	Errors []ErrorCount `json:"errors,omitempty"` // the most frequent first

	Timeouts map[string]int `json:"-"` // by node
}

// ErrorCount counts the requests that ended with one error.
type ErrorCount struct {
	Code  history.Code `json:"error"`
	Count int          `json:"count"`
	Text  string       `json:"text,omitempty"` // the most frequent in a test
}

// CountUnserved counts the operations that were not served.
func CountUnserved(ops []*history.Op) (u Unserved) {
	u.Of = len(ops)
	byText := map[ErrorCount]int{}
	for _, o := range ops {
		if !o.Served() {
			u.Count++
			byText[ErrorCount{Code: cmp.Or(o.Code, history.UnknownError), Text: o.Text}]++
		}
		if o.Code == history.Timeout {
			u.addTimeouts(o.Node, 1)
		}
	}
	for e, count := range byText {
		e.Count = count
		u.Errors = append(u.Errors, e)
	}
	u.Errors = mergeByCode(u.Errors)
	return u
}

// Add adds the requests of another test.
func (u *Unserved) Add(other Unserved) {
	u.Count, u.Of = u.Count+other.Count, u.Of+other.Of
	u.Errors = mergeByCode(slices.Concat(u.Errors, other.Errors))
	u.Timeouts = maps.Clone(u.Timeouts) // a copy of u shares the map
	for node, count := range other.Timeouts {
		u.addTimeouts(node, count)
	}
}

func (u *Unserved) addTimeouts(node string, count int) {
	if u.Timeouts == nil {
		u.Timeouts = map[string]int{}
	}
	u.Timeouts[node] += count
}

// mergeByCode returns one entry for each code, with the text of the largest.
func mergeByCode(all []ErrorCount) (merged []ErrorCount) {
	byCount := func(a, b ErrorCount) int {
		return cmp.Or(b.Count-a.Count, cmp.Compare(a.Code, b.Code), cmp.Compare(a.Text, b.Text))
	}
	index := map[history.Code]int{}
	for _, e := range slices.SortedFunc(slices.Values(all), byCount) {
		if i, found := index[e.Code]; found {
			merged[i].Count += e.Count
		} else {
			index[e.Code], merged = len(merged), append(merged, e)
		}
	}
	slices.SortFunc(merged, byCount)
	return merged
}
