package diagnosis

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"maelraft/internal/bench/evidence"
)

// This file writes the messages of a request as evidence.

const (
	// maxTranscript is how many lines the transcript of a request has.
	maxTranscript = 12
	// fewCalls is the number of lines up to which only equal calls are folded.
	fewCalls = 5
	// The payloads of a client's message and of a call are shortened so that a line fits two rows.
	clientPayload, callPayload = 100, 46
)

// transcribe returns a client's request, its calls and its reply. If key is not "", it leaves out
// what is about the request's other keys.
func (t *traffic) transcribe(request *message, key string) evidence.Transcript {
	calls, later := t.callsOf(request), t.callsAfter(request)
	if key != "" {
		calls = callsForKey(calls, key, request.subjects())
		later = where(later,
			func(m *message) bool { return m.isAbout(key) || len(m.subjects()) == 0 })
	}
	isOwn := map[*message]bool{}
	for _, call := range t.promptedBy(request) {
		isOwn[call] = hasOneClient(call) && !call.mayServePeer && !t.unprompted[call.habit()]
	}
	text := request.route() + request.text(clientPayload, key)
	all := slices.Concat(
		evidence.Lines{{Kind: evidence.Request, Node: request.Dest, At: request.Sent, Text: text}},
		fold(calls, isOwn, key),
		evidence.OfKind(evidence.Reply, t.describeReply(request, key)),
		fold(later, nil, key),
	)
	for i := range all {
		all[i].Op = request.op
	}
	return evidence.Transcript(all).Excerpt(maxTranscript)
}

var quotedNumber = regexp.MustCompile(`"\d+"`)

// callsForKey leaves out the calls that are about the other keys of a request.
func callsForKey(calls []*message, key string, keys []string) []*message {
	// In a service's key such as "log-3-0", the later numbers tend to be offsets.
	startsWithKey := func(call *message) bool { return first(call.subjects()) == key }
	keyIsFirst := slices.ContainsFunc(calls, startsWithKey)
	return where(calls, func(call *message) bool {
		named := call.subjects()
		if len(named) == 0 { // the node has chosen its own name for the field
			for _, quoted := range quotedNumber.FindAllString(call.payload(), -1) {
				named = append(named, strings.Trim(quoted, `"`))
			}
		} else if keyIsFirst && isService(call.Dest) {
			named = named[:1]
		}
		isRequested := func(name string) bool { return slices.Contains(keys, name) }
		return slices.Contains(named, key) || !slices.ContainsFunc(named, isRequested)
	})
}

func (t *traffic) describeReply(request *message, key string) string {
	reply := request.reply
	isPending := func(call *message) bool {
		return hasOneClient(call) && call.reply != nil && call.reply.End > reply.Sent
	}
	switch {
	case reply == nil && t.complete:
		return request.Dest + " sent no reply"
	case reply == nil:
		return request.Dest + " sent no reply in the part of the run that was recorded"
	case request.timedOut():
		return fmt.Sprintf("%s%s (after %s)", reply.route(), reply.text(clientPayload, key),
			seconds(reply.Sent-request.Sent))
	case every(t.promptedBy(request), isPending):
		return reply.route() + reply.text(clientPayload, key) + " (before any answer)"
	}
	return reply.route() + reply.text(clientPayload, key)
}

// withAnswer describes a call and what became of it.
func withAnswer(call *message, describe func(*message) string) string {
	switch {
	case call.reply != nil:
		return describe(call) + " => " + describe(call.reply)
	case call.isRequest() && call.delivered():
		return describe(call) + " => no answer"
	}
	return describe(call)
}

// fold returns a line for each set of equal calls. If these are many, it keeps only the first and
// the last of those that differ just in their values, as the rounds of a retry loop do.
func fold(calls []*message, isOwn map[*message]bool, key string) (all evidence.Lines) {
	shapeOf := func(call *message) string { return withAnswer(call, (*message).shape) }
	var sets [][]*message
	index, lastSet, total := map[string]int{}, map[string]int{}, map[string]int{}
	for _, call := range calls {
		shape := shapeOf(call)
		content := shape + withAnswer(call, (*message).payload)
		if _, seen := index[content]; !seen {
			index[content], lastSet[shape] = len(sets), len(sets)
			sets = append(sets, nil)
		}
		sets[index[content]] = append(sets[index[content]], call)
		total[shape]++
	}
	shown := map[string]int{}
	for i, set := range sets {
		shape := shapeOf(set[0])
		if len(sets) > fewCalls && shown[shape] > 0 && i != lastSet[shape] {
			continue
		}
		shown[shape] += len(set)
		line, dests := describeEqual(set, key)
		if i == lastSet[shape] && shown[shape] < total[shape] {
			line += fmt.Sprintf(" (and %d like it)", total[shape]-dests)
		} else if len(set) > dests {
			line += fmt.Sprintf(" (%d times)", len(set))
		}
		kind := evidence.UnsureCall
		if every(set, func(call *message) bool { return isOwn[call] }) {
			kind = evidence.Call
		}
		all = append(all, evidence.Line{Kind: kind, Node: set[0].Src, At: set[0].Sent, Text: line})
	}
	return all
}

// describeEqual describes calls that differ at most in their destinations, and counts these.
func describeEqual(calls []*message, key string) (string, int) {
	dests := namesOf(calls, func(call *message) string { return shortName(call.Dest) })
	line := calls[0].Src + " -> " + listNodes(dests) + "  " +
		withAnswer(calls[0], func(m *message) string { return m.text(callPayload, key) })
	return line, len(dests)
}

// shape returns what a message has in common with those that differ only in their values.
func (m *message) shape() string {
	target := number.ReplaceAllString(m.Dest+m.field("key").Raw, "")
	return strings.Join([]string{m.Type, target, m.field("code").Raw, m.remark()}, " ")
}
