package diagnosis

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
)

// This file explains updates that have not spread from one node to the others.

// keptLocally finds nodes that never communicate.
func keptLocally(r *run, a checker.Anomaly) explanation {
	t := r.traffic()
	if !t.complete || len(r.Nodes) < 2 || r.Workload == "unique-ids" ||
		len(t.betweenNodes()) > 0 || t.usesServices() || !r.needsPeers(a) {
		return explanation{}
	}
	return explanation{
		evidence: []string{"the nodes sent no message to each other or to a service"},
		advice: "Each node keeps only its own state. Updates must reach the other nodes or a " +
			"service. If the code sends them, check that it runs and has destinations.",
		atAnySpeed: r.servedFor() >= idleLimit,
	}
}

// needsPeers reports whether a lack of communication can explain an anomaly. It cannot explain a
// node that contradicts itself or lacks its own updates.
func (r *run) needsPeers(a checker.Anomaly) bool {
	if r.isCounter() {
		c := r.tally(a)
		return r.mayLackAdds(c) && valueOf(c.wrong[0]) == c.addedAt(c.wrong[0].Node)
	}
	if r.ownReadWithout(a) != nil {
		return false
	}
	return len(nodesOf(a.Ops)) > 1 || slices.ContainsFunc(r.requestsFor(a),
		func(m *message) bool { return m.Dest != a.Ops[0].Node })
}

// idleLimit is how long nodes that answer clients must have sent nothing else to rule out that
// their timers were only late. It is the time that the bench gives nodes to converge.
const idleLimit = 10 * time.Second

// servedFor returns the time from the first successful update to the last successful operation,
// less the time for which the bench was paused.
func (r *run) servedFor() time.Duration {
	served := where(r.Ops, succeeded)
	update := find(served, func(op *history.Op) bool {
		return op.Phase != history.Setup && isUpdate(op)
	})
	if update == nil {
		return 0
	}
	paused := time.Duration(r.result.Figures.StoodStillMS * float64(time.Millisecond))
	return last(served).Invoked.Time - update.Returned.Time - paused
}

// rejectedByPeers finds nodes that answer all messages of their peers with error 10.
func rejectedByPeers(r *run, a checker.Anomaly) explanation {
	t := r.traffic()
	sent := where(t.betweenNodes(), func(m *message) bool {
		return !m.isReply() && m.Type != "error" && m.delivered()
	})
	answered := where(sent, func(m *message) bool { return m.reply != nil })
	isRejected := func(m *message) bool { return m.reply.code() == history.NotSupported }
	if 2*len(answered) <= len(sent) || !every(answered, isRejected) || !r.needsPeers(a) {
		return explanation{}
	}
	return explanation{
		evidence: lines(last(answered), last(answered).reply),
		advice: fmt.Sprintf("The nodes reject each other's messages with error 10. Add a handler "+
			"for %s.", last(answered).kind()),
		atAnySpeed: true,
	}
}

// numbers returns the integers of a message's payload in order, also those that are written as
// strings or as names of members.
func (m *message) numbers() (all []int) {
	var visit func(name, value gjson.Result) bool
	visit = func(name, value gjson.Result) bool {
		if n, err := strconv.Atoi(name.Str); err == nil {
			all = append(all, n)
		}
		if value.IsArray() || value.IsObject() {
			value.ForEach(visit)
		} else if n, err := strconv.Atoi(value.String()); err == nil {
			all = append(all, n)
		}
		return true
	}
	gjson.Parse(m.Body).ForEach(func(name, value gjson.Result) bool {
		return isEnvelope(name.Str) || visit(name, value)
	})
	return all
}

// update is an update that some nodes lack at the end, although it was acknowledged or read.
type update struct {
	op      *history.Op
	name    string // as in "message 7"
	lacking []string
	// isIn reports whether the numbers of a message include the update. The nodes choose the
	// format, so it may overlook the update, or take other numbers for it.
	isIn func(numbers []int) bool
}

// carriers returns the messages that nodes which had the update sent with it.
func (t *traffic) carriers(u update) (all []*message) {
	has := map[string]bool{u.op.Node: true}
	for _, m := range between(t.betweenNodes(), u.op.Invoked.Time, forever) {
		if has[m.Src] && u.isIn(m.numbers()) {
			all = append(all, m)
			has[m.Dest] = has[m.Dest] || m.delivered()
		}
	}
	return all
}

func (u update) isNeeded(m *message) bool { return slices.Contains(u.lacking, m.Dest) }

// notRedelivered starts the advice for a node that relies on the network.
const notRedelivered = "A message that a partition or another fault drops is not delivered later. "

// resend is the advice for a node that sends each update once.
const resend = notRedelivered +
	"Resend each update until its receiver acknowledges it, or send the whole state periodically."

// notResent explains an update of which the network has dropped every copy to a node that lacks it.
func (r *run) notResent(u update, carriers []*message) explanation {
	// No fault is active from the first final operation on: a later copy was only too late.
	final := find(r.Ops, func(op *history.Op) bool { return op.Phase == history.Final })
	isDropped := func(m *message) bool {
		return !m.delivered() && (final == nil || m.End < final.Invoked.Time)
	}
	for _, node := range u.lacking {
		copies := where(carriers, func(m *message) bool { return m.Dest == node })
		if !every(copies, isDropped) {
			continue
		}
		sender := last(copies).Src
		tries := where(copies, func(m *message) bool { return m.Src == sender })
		seen, advice := fmt.Sprintf("%s never sent %s to %s again", sender, u.name, node), resend
		if len(tries) > 1 {
			seen = fmt.Sprintf("%s sent %s to %s %d times, and all were dropped",
				sender, u.name, node, len(tries))
			advice = sender + " made no attempt after the fault had ended. Keep sending until the " +
				"receiver acknowledges, and limit the delay to about a second."
		}
		return explanation{
			evidence: append(lines(last(tries)), seen), advice: advice, blamesDrop: len(tries) == 1,
		}
	}
	return explanation{}
}

// maxListed is how many nodes a sentence names.
const maxListed = 4

// listNodes joins the first names, and counts the others.
func listNodes(nodes []string) string {
	if more := len(nodes) - maxListed; more > 0 {
		nodes = append(nodes[:maxListed:maxListed], printable.Count(more, "other", "others"))
	}
	return printable.List(nodes)
}

// minRounds is how often a message must be repeated to count as an endless loop.
const minRounds = 10

// forwardingLoop finds a payload that keeps coming back to the node that sends it.
func forwardingLoop(r *run, _ checker.Anomaly) explanation {
	type passage struct{ src, dest, kind, payload string }
	copies, received := map[passage][]*message{}, map[passage]int{}
	var most passage
	all := r.traffic().betweenNodes()
	// Each request may have a reply, even if it has no msg_id to link the two.
	calls := where(all, func(m *message) bool { return !m.isReply() })
	if len(all) <= 4*len(calls) {
		all = calls
	}
	for _, m := range all {
		p := passage{m.Src, m.Dest, m.Type, m.payload()}
		if m.isReply() && m.request != nil && !m.request.isReply() {
			continue
		}
		if copies[p] = append(copies[p], m); len(copies[p]) > len(copies[most]) {
			most = p
		}
		received[passage{dest: m.Dest, kind: p.kind, payload: p.payload}]++
	}
	sent := copies[most]
	back := received[passage{dest: most.src, kind: most.kind, payload: most.payload}]
	if len(sent) < minRounds {
		return explanation{}
	}
	e := explanation{evidence: append(lines(sent[0], last(sent)), fmt.Sprintf(
		"%s sent this to %s %d times, and received it %d times",
		most.src, most.dest, len(sent), back))}
	switch {
	case 2*back < len(sent):
	case sent[0].isReply() || most.kind == "error":
		e.advice = "The nodes answer each other's replies, without end. Never reply to an " +
			"error, or to a message that has in_reply_to."
	case len(sent[0].numbers()) > 0:
		e.advice = "The nodes send on, or send back, messages that they have already seen, so " +
			"these circulate forever. Do so only the first time that a message arrives."
	}
	return e
}

// duringFlood shows a flood beside a loss or a timeout. It keeps later rules from giving advice,
// because overloaded nodes seem to have mistakes that they do not have.
func duringFlood(r *run, f result.Finding) explanation {
	flood, op := r.strictExample(checker.Flood), r.unserved(f)
	isTimeout := op != nil && op.Code == history.Timeout
	mayFollow := slices.Contains(divergence, f.Name) || isTimeout
	if flood.Name == "" || !mayFollow {
		return explanation{}
	}
	seen := []string{"the nodes also flood each other with messages"}
	return explanation{evidence: append(seen, forwardingLoop(r, flood).evidence...), leads: true}
}
