package diagnosis

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/kafka"
)

// This file explains the anomalies of kafka.

// acknowledged returns the successful sends by the offsets that they got.
func (r *run) acknowledged() map[place]*history.Op {
	all := map[place]*history.Op{}
	for _, op := range r.Ops {
		if s, ok := op.Operation.(*kafka.Send); ok && s.Offset != nil {
			all[place{s.Key, int(*s.Offset)}] = op
		}
	}
	return all
}

// polled returns the offset from which a client has polled a key, and the offsets that it got. ok
// is false for any other request, and if the poll has failed.
func (m *message) polled(key string) (from int, got []int, ok bool) {
	if m == nil || m.op == nil || m.reply == nil || m.reply.Type != "poll_ok" {
		return 0, nil, false
	}
	for _, offset := range m.reply.field("msgs." + key + ".#.0").Array() {
		got = append(got, int(offset.Int()))
	}
	requested := m.field("offsets." + key)
	return int(requested.Int()), got, requested.Exists()
}

// pollFor returns the first poll that has reached or passed a place, or else the last one that has
// stopped short of it, or nil.
func pollFor(at place, requests []*message) (short *message) {
	for _, m := range requests {
		if from, got, ok := m.polled(at.key); ok && from <= at.offset {
			if len(got) > 0 && slices.Max(got) >= at.offset {
				return m
			}
			short = m
		}
	}
	return short
}

// logRequestsFor is requestsFor for kafka, whose operations have several requests.
func (r *run) logRequestsFor(a checker.Anomaly) []*message {
	t, at := r.traffic(), placeOf(a)
	sends, culprit := where(a.Ops, isAcknowledgedSend), last(a.Ops)
	send := t.lastRequest(cmp.Or(first(sends), r.acknowledged()[at]))
	switch {
	case len(sends) == 2 && offsetOf(sends[0]) == offsetOf(sends[1]):
		return present(send, t.lastRequest(sends[1]))
	case a.Name == logs.LostCommit, a.Name == logs.PhantomCommit, a.Name == checker.MalformedReply:
		return present(t.lastRequest(a.Ops[0]), t.lastRequest(culprit))
	case slices.Contains(missingAtEnd, a.Name) && len(a.Ops) == 1:
		return present(send, pollFor(at, between(t.all, culprit.Returned.Time, forever)))
	case a.Name == logs.AbortedRead, a.Name == logs.Unseen && send == nil:
		send = t.lastRequest(a.Ops[0])
	}
	isPoll := func(op *history.Op) bool { return op.Entry().F != "send" }
	requests := t.requestsOf(cmp.Or(last(where(a.Ops, isPoll)), culprit))
	poll := cmp.Or(pollFor(at, requests), first(requests))
	if from, _, ok := poll.polled(at.key); ok && (send == nil || send.ID > poll.reply.ID) {
		// A later send says less about the poll than the one that it has asked for.
		send = cmp.Or(t.lastRequest(r.acknowledged()[place{at.key, from}]), send)
	}
	return present(send, poll)
}

func offsetOf(send *history.Op) int64 { return *send.Operation.(*kafka.Send).Offset }

// pollExcludesOffset finds that the missing message is the one that its poll has asked for, and
// that no poll returns a requested offset.
func pollExcludesOffset(r *run, a checker.Anomaly) explanation {
	at, sends, poll := placeOf(a), r.acknowledged(), last(r.requestsFor(a))
	if from, got, ok := poll.polled(at.key); !ok || from != at.offset || len(got) == 0 {
		return explanation{}
	}
	t, skipped := r.traffic(), map[place]bool{}
	for _, m := range where(t.all, func(m *message) bool { return m.Type == "poll" }) {
		for _, key := range m.subjects() {
			from, got, _ := m.polled(key)
			if len(got) == 0 || sends[place{key, from}] == nil {
				continue
			}
			send := t.lastRequest(sends[place{key, got[0]}])
			value := m.reply.field("msgs." + key + ".0.1").Raw
			isWrongMessage := send != nil && send.field("msg").Raw != value
			if slices.Min(got) <= from || isWrongMessage {
				return explanation{}
			}
			skipped[place{key, from}] = true
		}
	}
	if len(skipped) < 2 { // a single message may be lost for any reason
		return explanation{}
	}
	return explanation{
		advice:     "Polls start after the requested offset. Include that offset.",
		atAnySpeed: true,
	}
}

func isAcknowledgedSend(op *history.Op) bool { return op.Entry().F == "send" && succeeded(op) }

// commitKeptLocally finds a committed offset that its node has told nobody else.
func commitKeptLocally(r *run, a checker.Anomaly) explanation {
	t, commit, list := r.traffic(), a.Ops[0], a.Ops[1]
	listsSome := func(m *message) bool {
		return m.Type == "list_committed_offsets_ok" && len(m.field("offsets").Map()) > 0
	}
	if commit.Node == list.Node || !t.complete || !slices.ContainsFunc(t.all, listsSome) {
		return explanation{}
	}
	isAlone := func(m *message) bool { return m != nil && len(t.callsOf(m)) == 0 }
	if !isAlone(t.lastRequest(commit)) || !isAlone(t.lastRequest(list)) {
		return explanation{}
	}
	// A node may pass its commits on in the background, under any name.
	mayHaveCommit := func(m *message) bool {
		if mentionsCommits(m) {
			return true
		}
		inBackground := t.unprompted[m.habit()] && m.Sent >= commit.Invoked.Time
		return inBackground &&
			slices.Contains(number.FindAllString(m.payload(), -1), placeOf(a).key)
	}
	if slices.ContainsFunc(t.calls(commit.Node, -forever, forever), mayHaveCommit) {
		return explanation{}
	}
	return explanation{
		advice: "Each node keeps the committed offsets to itself: it sends nothing for a commit " +
			"or a listing. Store them in lin-kv, or send them to the other nodes.",
	}
}

func mentionsCommits(m *message) bool { return strings.Contains(strings.ToLower(m.Body), "commit") }

// sendNotSpread follows a message that the final polls of a node lack.
func sendNotSpread(r *run, a checker.Anomaly) explanation {
	t := r.traffic()
	if len(a.Ops) != 2 || !t.complete || t.usesServices() {
		return explanation{}
	}
	send, ok := a.Ops[0].Operation.(*kafka.Send)
	if !ok {
		return explanation{}
	}
	key, _ := strconv.Atoi(send.Key) // the workload's keys and messages are numbers
	value, _ := strconv.Atoi(string(send.Message))
	u := update{
		op: a.Ops[0], name: "it", lacking: []string{a.Ops[1].Node},
		isIn: func(numbers []int) bool {
			return slices.Contains(numbers, key) && slices.Contains(numbers, value)
		},
	}
	return r.notResent(u, t.carriers(u))
}
