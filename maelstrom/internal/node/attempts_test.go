package node

import (
	"flag"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/internal/base/bounded"
	"maelraft/maelstrom/internal/backend"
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
}

const machineSaysNo = 30

var largeResult = strings.Repeat("x", bounded.Small)

var setups = []setup{
	{name: "write", typ: "put", extensions: 1},
	{name: "write at a member", typ: "put", isMember: true, extensions: 2},
	{name: "failing write", typ: "put", result: "no"},
	{name: "failing write at a member", typ: "put", result: "no", isMember: true, extensions: 1},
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
		w.require(len(w.replies) == 1, "it does not get one reply")
		for _, reply := range w.replies {
			w.checkTruth(reply)
			w.checkPrecision(reply)
			w.checkProgress(reply)
		}
		if len(w.broken) > 0 {
			t.Fatalf("%q: %s\nthe client gets %+v", w.script, w.broken[0], w.replies)
		}
		codes[w.replies[0].Code]++
		if depth > 1 && w.attempts > len(w.script) {
			enumerate(t, s, w.script, depth-1, codes)
		}
	}
}

func (w *world) require(holds bool, otherwise string) {
	if !holds {
		w.broken = append(w.broken, otherwise)
	}
}

// checkTruth checks the reply against what has been executed.
func (w *world) checkTruth(reply backend.Reply) {
	isResult, isUnknown := isResultOfMachine(reply), reply.Code == 13
	if w.typ != "get" {
		w.require(w.executions <= 1, "it is executed twice")
		w.require(w.executions == 0 || isResult || isUnknown, "it is executed despite a definite error")
	}
	w.require(!isResult || w.executions > 0, "it has a result, and is not executed")
	w.require(reply.IsError() || w.result != "no", "the machine's error has become a success")
}

// checkPrecision checks that the reply says all that the node can know.
func (w *world) checkPrecision(reply backend.Reply) {
	isResult, isUnknown := isResultOfMachine(reply), reply.Code == 13
	w.require(isResult || !w.resultArrived, "its result is withheld")
	w.require(!isUnknown || w.doubts > 0, "its outcome is unknown without a cause")
	w.require(!isUnknown || w.typ != "get" || w.isMember, "a proxy leaves the outcome of a read open")
	if len(w.script) == 1 && w.script[0].rejects != 0 && w.typ != "remove" {
		w.require(reply.Code == w.script[0].rejects, "the error of every Decode is withheld")
	}
}

// checkProgress checks that the node answers in time, and does not give up early.
func (w *world) checkProgress(reply backend.Reply) {
	isResult := isResultOfMachine(reply)
	w.require(w.took <= w.timeout, "the reply is late")
	timesOut := func(f fate) bool { return f.timesOut }
	if w.rejected && w.doubts == 0 && !slices.ContainsFunc(w.script, timesOut) {
		w.require(w.took < w.timeout, "a rejection waits for the deadline")
	}
	if w.mustTryAgain() {
		w.require(isResult || w.attempts > 1, "it gets no second attempt")
		isSecondServed := len(w.script) == 2 && w.script[1] == fates[0]
		w.require(isResult || !isSecondServed, "its second attempt does not serve it")
	}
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
