package diagnosis

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/uniqueids"
)

func idOf(op *history.Op) string { return string(op.Operation.(*uniqueids.Generate).ID) }

var number = regexp.MustCompile(`\d+(\.\d+)?`)

// maxExact is the number up to which a float64 holds every integer.
const maxExact = 1 << 53

func isLargeID(op *history.Op) bool {
	n, err := strconv.ParseFloat(idOf(op), 64)
	return err == nil && math.Abs(n) >= maxExact
}

// isRounded reports whether an id is not the exact value of the nearest float64.
func isRounded(op *history.Op) bool {
	n, _ := strconv.ParseFloat(idOf(op), 64) // the caller has checked isLargeID
	return idOf(op) != strconv.FormatFloat(n, 'f', 0, 64)
}

// isDouble reports whether an id is written as a float64 is: exactly, or with the fewest digits.
func isDouble(op *history.Op) bool {
	id := idOf(op)
	n, _ := strconv.ParseFloat(id, 64) // the caller has checked isLargeID
	return !isRounded(op) || id == strconv.FormatFloat(n, 'f', -1, 64) ||
		strings.ContainsAny(id, ".eE")
}

// idRounded finds that the duplicate is too large for a float64, and that all such ids have the
// precision of one.
func idRounded(r *run, a checker.Anomaly) explanation {
	large := where(where(r.Ops, succeeded), isLargeID)
	if !isLargeID(a.Ops[0]) || !every(large, isDouble) {
		return explanation{}
	}
	if !slices.ContainsFunc(large, isRounded) { // the node may never have set the lowest bits
		return explanation{leads: true, evidence: []string{"the ids are above 2^53, and their " +
			"lowest bits are all 0, as they would be if a float64 had rounded them"}}
	}
	// The rounding may have erased a counter, or the ids may never have had one.
	advice := "The ids are above 2^53 and have only the precision of a float64, so close ones " +
		"become equal. Node.Reply in Maelstrom's Go library rounds every number in this way, as " +
		"does JavaScript. Send the id as a string that includes a counter"
	if len(nodesOf(a.Ops)) > 1 {
		advice += " and the node's name"
	}
	return explanation{advice: advice + "."}
}

// idRepeated explains a duplicate id by what the ids are made of, and by where it was returned.
func idRepeated(r *run, a checker.Anomaly) explanation {
	if r.traffic().usesServices() {
		return explanation{}
	}
	one, other := a.Ops[0], a.Ops[1]
	all := sample(where(r.Ops, succeeded))
	named := every(all, func(op *history.Op) bool { return strings.Contains(idOf(op), op.Node) })
	remedy := "Combine the node's name with a counter that the node increments for each id."
	if named {
		remedy = "Beside the node's name, use a counter that the node increments for each id."
	}
	repeats, inTurn := r.repeatsWithinNode()
	switch {
	case every(all, r.differsOnlyByTime(all)):
		return explanation{advice: "The ids come from the clock, but even a single node can " +
			"get two requests at the same time. " + remedy}
	case every(all, hasMsgID) && slices.ContainsFunc(all, isLaterClient(all)):
		return explanation{advice: "The ids come from the request's msg_id, but every client " +
			"counts from 1. " + remedy}
	case one.Node != other.Node && !repeats && !named:
		return explanation{advice: "No node repeats an id of its own, but nodes choose the same " +
			"ones. Put the node's name from init into each id."}
	case one.Node == other.Node && len(r.killsBetween(one, other)) > 0 && !r.repeatsWithoutKill():
		return r.blameRestart(r.killsBetween(one, other), one, one.Node+" starts its ids again "+
			"after a restart. Store the counter, or add a new random number at each start.")
	case one.Node == other.Node && !inTurn && every(all, r.isCounted):
		return explanation{advice: fmt.Sprintf("%s handled both requests at the same time. Read "+
			"and increment the counter in one step, under a lock.", one.Node)}
	}
	return explanation{}
}

// differsOnlyByTime matches the ids that contain the time of the test, and that are otherwise equal
// to the first of their node.
func (r *run) differsOnlyByTime(all []*history.Op) func(*history.Op) bool {
	withoutTime := func(op *history.Op) string {
		return number.ReplaceAllStringFunc(idOf(op), func(text string) string {
			if r.isTimestamp(text) {
				return ""
			}
			return text
		})
	}
	return func(op *history.Op) bool {
		earliest := find(all, func(o *history.Op) bool { return o.Node == op.Node })
		return withoutTime(op) != idOf(op) && withoutTime(op) == withoutTime(earliest)
	}
}

// isTimestamp reports whether a number is the time of the test, in seconds or smaller units.
func (r *run) isTimestamp(text string) bool {
	const tolerance = 24 * 3600          // seconds
	n, _ := strconv.ParseFloat(text, 64) // the caller has matched a number
	return !r.result.Begun.IsZero() &&
		slices.ContainsFunc([]float64{1, 1e3, 1e6, 1e9}, func(unit float64) bool {
			return math.Abs(n/unit-float64(r.result.Begun.Unix())) < tolerance
		})
}

func hasMsgID(op *history.Op) bool {
	return slices.Contains(number.FindAllString(idOf(op), -1), strconv.Itoa(op.MsgID))
}

// isLaterClient matches the operations of any client but the first of its node. With one client, a
// node's own counter equals the msg_id too.
func isLaterClient(all []*history.Op) func(*history.Op) bool {
	return func(op *history.Op) bool {
		return op.Client != find(all, func(o *history.Op) bool { return o.Node == op.Node }).Client
	}
}

// isCounted reports whether the numbers in an id are small enough to come from a counter.
func (r *run) isCounted(op *history.Op) bool {
	return every(number.FindAllString(idOf(op), -1), func(text string) bool {
		n, err := strconv.Atoi(text)
		return err == nil && n <= len(r.Ops)*len(r.Nodes)
	})
}

// repeatsWithoutKill reports whether a node has returned an id twice without a restart in between.
func (r *run) repeatsWithoutKill() bool {
	latest := map[[2]string]*history.Op{}
	for _, op := range where(r.Ops, succeeded) {
		id := [2]string{op.Node, idOf(op)}
		if earlier := latest[id]; earlier != nil && len(r.killsBetween(earlier, op)) == 0 {
			return true
		}
		latest[id] = op
	}
	return false
}

// repeatsWithinNode reports whether a node has returned an id twice, and whether it has done so for
// requests that did not overlap.
func (r *run) repeatsWithinNode() (repeats, inTurn bool) {
	seen := map[[2]string]*history.Op{}
	for _, op := range where(r.Ops, succeeded) {
		id := [2]string{op.Node, idOf(op)}
		if earlier := seen[id]; earlier != nil {
			repeats, inTurn = true, inTurn || earlier.Before(op)
		}
		seen[id] = cmp.Or(seen[id], op)
	}
	return repeats, inTurn
}
