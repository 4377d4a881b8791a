package diagnosis

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/workload/uniqueids"
)

func idOf(op *history.Op) string { return string(op.Operation.(*uniqueids.Generate).ID) }

var number = regexp.MustCompile(`\d+(\.\d+)?`)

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
	switch {
	case every(all, r.differsOnlyByTime(all)):
		return explanation{advice: "The ids come from the clock, but even a single node can " +
			"get two requests at the same time. " + remedy}
	case every(all, hasMsgID) && slices.ContainsFunc(all, isLaterClient(all)):
		return explanation{advice: "The ids come from the request's msg_id, but every client " +
			"counts from 1. " + remedy}
	case one.Node != other.Node && named:
		return explanation{advice: "The node's name and the number run together, so that n1 " +
			"with 11 equals n11 with 1. Put a separator between them."}
	case one.Node != other.Node && !r.repeatsWithinNode():
		return explanation{advice: "No node repeats an id of its own, but nodes choose the same " +
			"ones. Put the node's name from init into each id."}
	case one.Node == other.Node && len(r.killsBetween(one, other)) > 0:
		return explanation{advice: r.restartAdvice(one.Node + " starts its ids again after a " +
			"restart. Store the counter, or add a random number that is drawn at each start.")}
	case one.Node == other.Node && !one.Before(other) && !other.Before(one):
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

func (r *run) repeatsWithinNode() bool {
	seen := map[[2]string]bool{}
	for _, op := range where(r.Ops, succeeded) {
		id := [2]string{op.Node, idOf(op)}
		if seen[id] {
			return true
		}
		seen[id] = true
	}
	return false
}
