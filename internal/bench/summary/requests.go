package summary

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/history"
)

// countUnserved returns the number of requests of the load that the nodes did not serve.
func countUnserved(f figures.Faults) int {
	count := f.WithoutMajority
	for _, e := range f.OtherErrors {
		count += e.Count
	}
	return count
}

// loadNotes says how many requests of the load were served, and what became of the others. Each
// counts in one of its numbers. all covers the other phases too. ServedNotes returns nil if there
// is neither a fault nor a request that was not served.
func loadNotes(f figures.Faults, all figures.Unserved) (notes []string) {
	unserved := countUnserved(f)
	switch {
	case unserved == 0 && len(f.Effective) == 0:
	case f.Served == f.Requests:
		notes = append(notes, fmt.Sprintf("Served all %d requests.", f.Served))
	default:
		notes = append(notes, fmt.Sprintf("Served %d of %d requests. %s.",
			f.Served, f.Requests, describeUnserved(f)))
	}
	if more := all.Count - unserved; more > 0 {
		notes = append(notes, fmt.Sprintf("Outside the load, %s not served.",
			printable.Count(more, "request was", "requests were")))
	}
	return notes
}

// fate is what has become of some requests.
type fate struct {
	count int
	text  string
}

func describeUnserved(f figures.Faults) string {
	others := f.Requests - f.Served
	fates := []fate{
		{f.WithoutMajority, withoutMajority(f)},
		{others - countUnserved(f), "ended in a planned crash of the client"},
	}
	if len(f.OtherErrors) > 0 {
		first := f.OtherErrors[0]
		rest := countUnserved(f) - f.WithoutMajority - first.Count
		fates = append(fates, fate{first.Count, outcome(first)}, fate{rest, "failed otherwise"})
	}
	var parts []string
	for _, one := range fates {
		if one.count > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", one.count, one.text))
		}
	}
	last := len(parts) - 1
	if last == 0 {
		return "The other " + parts[0]
	}
	// The text of an error has a comma, so the last part needs one too.
	return fmt.Sprintf("Of the other %d, %s, and %s",
		others, strings.Join(parts[:last], ", "), parts[last])
}

func withoutMajority(f figures.Faults) string {
	for name, count := range f.Effective {
		if count > 0 && (faultplan.Kills(name) || name == faults.Pause) {
			return "went to a node that was down or without a majority"
		}
	}
	return "went to a node without a majority"
}

// UnservedNotes returns a sentence with the count and the most frequent error, or nil if all were
// served.
func UnservedNotes(u figures.Unserved) []string {
	if len(u.Errors) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%d of %d requests were not served; %d %s.",
		u.Count, u.Of, u.Errors[0].Count, outcome(u.Errors[0]))}
}

// maxSilentNodes is how many nodes a note names, so that it fits two rows.
const maxSilentNodes = 3

// TimeoutNotes returns a sentence that counts the requests without a reply by node, or nil if there
// are none.
func TimeoutNotes(u figures.Unserved) []string {
	nodes := slices.SortedFunc(maps.Keys(u.Timeouts), func(a, b string) int {
		return cmp.Or(u.Timeouts[b]-u.Timeouts[a], cmp.Compare(a, b))
	})
	var parts []string
	total, unnamed := 0, 0
	for i, node := range nodes {
		total += u.Timeouts[node]
		if i < maxSilentNodes && node != "" { // a history file need not name the nodes
			parts = append(parts, fmt.Sprintf("%d at %s", u.Timeouts[node], node))
		} else {
			unnamed += u.Timeouts[node]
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

func outcome(e figures.ErrorCount) string {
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
