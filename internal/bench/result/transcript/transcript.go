// Package transcript lays out the messages of one request as lines of a finding's evidence:
//
//	1.204 s  c4 -> n0  add: delta 3
//	  | n0 -> lin-kv  read: key "sum" => read_ok: value 7
//	  ? n0 -> n1 and n2  gossip: value 7 (dropped) (4 times)
//	  | n0 -> c4  add_ok
//
// Evidence is stored and passed on as plain lines, so a display finds the transcripts with Split.
package transcript

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	// Own starts the line of a message that belongs to the request, and Unsure that of one that may.
	Own, Unsure = "  | ", "  ? "

	noReply = " sent no reply"
	legend  = "  (? may belong to another request or to a timer)"
	omitted = Own + "(%d more lines)"
)

var (
	requestLine = regexp.MustCompile(`^-?\d+\.\d+ s  `)
	replyLine   = regexp.MustCompile(`^  \| \S+( -> c\d+  |` + regexp.QuoteMeta(noReply) + `)`)
)

// Transcript has the line of a request, and the lines that follow from it.
type Transcript []string

// NoReply returns the text that stands in place of a node's reply. A remark may follow it.
func NoReply(node string) string { return node + noReply }

// Request returns when the request was sent, and to which node. Both are zero if the first line
// does not have them.
func (t Transcript) Request() (at time.Duration, node string) {
	var seconds float64
	var client string
	if _, err := fmt.Sscanf(t[0], "%f s %s -> %s", &seconds, &client, &node); err != nil {
		return 0, ""
	}
	return time.Duration(seconds * float64(time.Second)), node
}

func isUnsure(line string) bool { return strings.HasPrefix(line, Unsure) }

func continues(line string) bool { return strings.HasPrefix(line, Own) || isUnsure(line) }

// Join returns the lines of transcripts, and a legend if they need one.
func Join(all []Transcript) []string {
	lines := slices.Concat(all...)
	if slices.ContainsFunc(lines, isUnsure) {
		return append(lines, legend)
	}
	return lines
}

// Split separates the transcripts from the other lines of evidence.
func Split(evidence []string) (others []string, all []Transcript) {
	for len(evidence) > 0 {
		n := 1
		for requestLine.MatchString(evidence[0]) && n < len(evidence) && continues(evidence[n]) {
			n++
		}
		if n > 1 {
			all = append(all, evidence[:n:n])
		} else if evidence[0] != legend {
			others = append(others, evidence[0])
		}
		evidence = evidence[n:]
	}
	return others, all
}

// MinLines is the length of the shortest excerpt: the request, a count of lines, and the reply.
const MinLines = 3

// Excerpt returns at most n lines, but no fewer than MinLines. It omits unsure calls before the
// others, and those in the middle before the first and the last.
func (t Transcript) Excerpt(n int) Transcript {
	if n = max(n, MinLines); len(t) <= n {
		return t
	}
	left := t.leastNeededFirst()[:len(t)-n+1]
	slices.Sort(left)
	var kept Transcript
	count := 0
	for i, line := range t {
		if _, isLeft := slices.BinarySearch(left, i); !isLeft {
			kept = append(kept, line)
			continue
		}
		count += weight(line)
	}
	return slices.Insert(kept, left[0], fmt.Sprintf(omitted, count))
}

// Count returns the number of lines of transcripts, including those that excerpts have omitted.
func Count(all []Transcript) (lines int) {
	for _, line := range slices.Concat(all...) {
		lines += weight(line)
	}
	return lines
}

// weight returns how many lines a line stands for.
func weight(line string) int {
	lines := 1
	_, _ = fmt.Sscanf(line, omitted, &lines) // any other line counts as one
	return lines
}

// leastNeededFirst returns the indexes of all lines but the request and the reply, in the order in
// which to omit them.
func (t Transcript) leastNeededFirst() []int {
	var counts, calls, unsure []int
	reply := slices.IndexFunc(t, replyLine.MatchString)
	for i, line := range t {
		switch {
		case i == 0, i == reply:
		case strings.HasPrefix(line, Own+"("): // the count of an earlier excerpt
			counts = append(counts, i)
		case isUnsure(line):
			unsure = append(unsure, i)
		default:
			calls = append(calls, i)
		}
	}
	return slices.Concat(counts, middleFirst(unsure), middleFirst(calls))
}

// middleFirst reorders a list so that it ends with its last and its first element.
func middleFirst(all []int) (ordered []int) {
	for i := range all {
		ordered = append(ordered, all[i], all[len(all)-1-i])
	}
	ordered = ordered[:len(all)]
	slices.Reverse(ordered)
	return ordered
}
