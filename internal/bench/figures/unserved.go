package figures

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/history"
)

// Unserved counts the requests that were not served, whether or not they may have had an effect. A
// checker accepts any number of them, so a valid verdict alone would hide them.
type Unserved struct {
	Count  int          `json:"count"`
	Of     int          `json:"of"`               // all requests
	Errors []ErrorCount `json:"errors,omitempty"` // the most frequent first

	timeouts map[string]int // by node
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
	u.timeouts = maps.Clone(u.timeouts) // a copy of u shares the map
	for node, count := range other.timeouts {
		u.addTimeouts(node, count)
	}
}

func (u *Unserved) addTimeouts(node string, count int) {
	if u.timeouts == nil {
		u.timeouts = map[string]int{}
	}
	u.timeouts[node] += count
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

// Notes returns a sentence with the count and the most frequent error, or nil if all were served.
func (u Unserved) Notes() []string {
	if len(u.Errors) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%d of %d requests were not served; %d %s.",
		u.Count, u.Of, u.Errors[0].Count, u.Errors[0].outcome())}
}

// maxSilentNodes is how many nodes a note names, so that it fits two rows.
const maxSilentNodes = 3

// TimeoutNotes returns a sentence that counts the requests without a reply by node, or nil if there
// are none.
func (u Unserved) TimeoutNotes() []string {
	nodes := slices.SortedFunc(maps.Keys(u.timeouts), func(a, b string) int {
		return cmp.Or(u.timeouts[b]-u.timeouts[a], cmp.Compare(a, b))
	})
	var parts []string
	total, unnamed := 0, 0
	for i, node := range nodes {
		total += u.timeouts[node]
		if i < maxSilentNodes && node != "" { // a history file need not name the nodes
			parts = append(parts, fmt.Sprintf("%d at %s", u.timeouts[node], node))
		} else {
			unnamed += u.timeouts[node]
		}
	}
	text := fmt.Sprintf("%d of %d requests got no reply in time", total, u.Of)
	switch {
	case total == 0:
		return nil
	case len(parts) == 0:
		return []string{text + "."}
	case unnamed > 0:
		parts = append(parts, fmt.Sprintf("%d at other nodes", unnamed))
	}
	return []string{text + ": " + printable.List(parts) + "."}
}

// maxErrorText is how many characters of a node's text a note quotes, so that it fits two rows.
const maxErrorText = 60

func (e ErrorCount) outcome() string {
	var text string
	switch {
	case e.Code == history.Timeout:
		return "timed out"
	case e.Code == history.Malformed:
		return "got a malformed reply"
	case e.Code > 0, e.Code == history.ZeroError:
		text = fmt.Sprintf("got error %d", max(e.Code, 0))
	default:
		text = "got an error"
	}
	if words := strings.Join(strings.Fields(e.Text), " "); words != "" {
		return fmt.Sprintf("%s, %q", text, printable.Shorten(words, maxErrorText, "..."))
	}
	return fmt.Sprintf("%s (%v)", text, e.Code)
}
