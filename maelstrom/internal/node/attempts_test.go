package node

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/maelstrom/internal/base/bounded"
	"maelraft/raft"
)

// A client sends one request, once. The node may make many attempts of it, itself or through
// members. This test enumerates what can happen to the first few, and checks the client's reply
// against what has really been executed. attempts_world_test.go plays the sequences.

// fate is what happens to an attempt. With the zero fate, it is executed and answered.
type fate struct {
	name string

	// Before it is served:
	isDelayed bool // it arrives after the client has its reply
	restarts  bool // its member restarts
	fullDisk  bool // and cannot store its new run
	evicts    bool // the sessions evict all answers
	// In the service's Decode:
	rejects int  // the code of an error
	varies  bool // it returns another command than before
	// In Raft:
	err          error
	timesOut     bool // the error comes at the deadline
	commitsLater bool // after the client has its reply
	// After it has been served:
	reply replyFate
}

type replyFate int

const (
	arrives      replyFate = iota
	isLost                 // on the network
	isOvertaken            // by the reply to the next attempt
	isGarbled              // by a faulty member
	isLostInStop           // the member restarts, and gets a duplicate of the attempt
)

var fates = []fate{
	{name: "served"},
	{name: "reply lost", reply: isLost},
	{name: "reply overtaken", reply: isOvertaken},
	{name: "reply garbled", reply: isGarbled},
	{name: "served before a restart", reply: isLostInStop},
	{name: "delayed", isDelayed: true},
	{name: "restart", restarts: true},
	{name: "restart on a full disk", restarts: true, fullDisk: true},
	{name: "forgotten", evicts: true},
	{name: "Decode rejects", rejects: 22},
	{name: "Decode lacks the type", rejects: 10},
	{name: "Decode varies", varies: true},
	{name: "too large", err: raft.ErrTooLarge},
	{name: "not a member", err: raft.ErrNotServing},
	{name: "refused", err: raft.ErrOverloaded},
	{name: "refusal overtaken", err: raft.ErrOverloaded, reply: isOvertaken},
	{name: "no leader", err: raft.ErrUnavailable, timesOut: true},
	{name: "committed unnoticed", err: raft.ErrUnknown, timesOut: true},
	{name: "committed later", err: raft.ErrUnknown, timesOut: true, commitsLater: true},
}

func (f fate) String() string { return f.name }

// setup is a request, and the cluster that gets it.
type setup struct {
	name       string
	typ        string // put is a write, get a read, and remove a change
	result     string // of the machine; Reply turns "no" into the error machineSaysNo
	isMember   bool   // the node that was asked tries the request itself
	extensions int    // how often its estimate of the timeout grows
	release9   bool   // the members run that release
}

const machineSaysNo = 30

var largeResult = strings.Repeat("x", bounded.Small)

var setups = []setup{
	{name: "write", typ: "put", extensions: 1},
	{name: "write at a member", typ: "put", isMember: true, extensions: 2},
	{name: "failing write", typ: "put", result: "no"},
	{name: "failing write at a member", typ: "put", result: "no", isMember: true, extensions: 1},
	{name: "failing write with release 9", typ: "put", result: "no", release9: true},
	{name: "write with a large reply", typ: "put", result: largeResult},
	{name: "failing read at a member", typ: "get", result: "no", isMember: true, extensions: 1},
	{name: "read", typ: "get"},
	{name: "read with a large reply", typ: "get", result: largeResult},
	{name: "change", typ: "remove", extensions: 1},
	{name: "change at a member", typ: "remove", isMember: true, extensions: 1},
}

var depth = flag.Int("depth", 2, "how many attempts have a fate of their own; make attempts has 3")

func TestEveryReplyIsTrue(t *testing.T) {
	for _, s := range setups {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			codes := map[int]int{}
			enumerate(t, s, nil, *depth, codes)
			t.Log("sequences by the code of their reply:", codes)
		})
	}
}

// enumerate plays all sequences that add up to depth fates to a prefix. The last fate of a sequence
// is that of all further attempts.
func enumerate(t *testing.T, s setup, prefix []fate, depth int, codes map[int]int) {
	for _, f := range fates {
		w := &world{setup: s, script: append(slices.Clip(prefix), f)}
		synctest.Test(t, w.play)
		if broken := slices.Concat(w.broken, w.judge()); len(broken) > 0 {
			t.Fatalf("%q: %s\nthe client gets %+v", w.script, broken[0], w.replies)
		}
		codes[w.replies[0].Code]++
		if depth > 1 && w.attempts > len(w.script) {
			enumerate(t, s, w.script, depth-1, codes)
		}
	}
}

// judge returns the rules that a completed sequence has broken.
func (w *world) judge() (broken []string) {
	if len(w.replies) != 1 {
		return []string{fmt.Sprint(len(w.replies), " replies")}
	}
	require := func(holds bool, rule string) {
		if !holds {
			broken = append(broken, rule)
		}
	}
	reply := w.replies[0]
	isResult, isUnknown := isResultOfMachine(reply), reply.Code == 13

	// The reply is true.
	if w.typ != "get" {
		require(w.executions <= 1, "it is executed twice")
		require(w.executions == 0 || isResult || isUnknown, "it is executed despite a definite error")
	}
	require(!isResult || w.executions > 0, "it has a result, and is not executed")
	require(reply.IsError() || w.result != "no", "the machine's error has become a success")

	// The reply says all that the node can know, in time.
	require(isResult || !w.resultArrived || w.release9, "its result is withheld")
	require(!isUnknown || w.doubts > 0, "its outcome is unknown without a cause")
	require(!isUnknown || w.typ != "get" || w.isMember, "a proxy leaves the outcome of a read open")
	require(w.took <= w.timeout, "the reply is late")
	timesOut := func(f fate) bool { return f.timesOut }
	if w.rejected && w.doubts == 0 && !slices.ContainsFunc(w.script, timesOut) {
		require(w.took < w.timeout, "a rejection waits for the deadline")
	}
	if w.mustTryAgain() {
		require(isResult || w.attempts > 1, "it gets no second attempt")
		isSecondServed := len(w.script) == 2 && w.script[1] == fates[0]
		require(isResult || !isSecondServed || w.release9, "its second attempt does not serve it")
	}
	if len(w.script) == 1 && w.script[0].rejects != 0 && w.typ != "remove" {
		require(reply.Code == w.script[0].rejects, "the error of every Decode is withheld")
	}
	return broken
}

// mustTryAgain reports whether a second attempt is safe, and may help unless the first succeeds.
func (w *world) mustTryAgain() bool {
	first := w.script[0]
	switch {
	case w.rejected:
		return false
	case w.typ == "remove" && (w.doubts > 0 || first.timesOut):
		return false
	case w.isMember: // any other error goes to the client
		return first.timesOut || first.err == raft.ErrNotServing
	}
	return true
}
