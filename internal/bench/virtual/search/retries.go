package search

import (
	"slices"

	"maelraft/internal/bench/virtual"
)

// A follower may repeat a forwarded request if the cluster executes it only once (§8). A mistake in
// that shows only if the reply is lost, and the retry reaches a node that has forgotten the first
// attempt. So a search of such a Raft ends with clusters that put an interlude between the two.

// interludes has what can happen between a request and its retry. Each one begins with the
// requests. The simplest come first, because they give the shortest stories.
var interludes = []func(*retryScript){
	(*retryScript).acrossElection,
	(*retryScript).acrossOwnElection,
	(*retryScript).beforeCommit,
	(*retryScript).acrossRestart,
	(*retryScript).acrossTwoElections,
	(*retryScript).acrossOutage,
	(*retryScript).acrossInstalledSnapshot,
	(*retryScript).acrossRestoredSnapshot,
}

// Each interlude is played in each of these rounds.
const (
	// roundPlain loses only the replies.
	roundPlain = iota
	// roundRotated does the same with another request first.
	roundRotated
	// roundUnaware also keeps the entries from the follower, which could answer from its own log.
	roundUnaware
	// roundOvertaken also loses the first attempt of an earlier write.
	roundOvertaken
	retryRounds
)

const (
	// overtakenKey is the key of the earlier write in roundOvertaken.
	overtakenKey = forwardedKey + 1
	// retryActions is added to clusterLength. Few Rafts need them, as no random moves follow.
	retryActions = 2 * clusterLength
	// maxRetryWait limits the wait for a retry, in microseconds, and maxRetryBeats its heartbeats.
	maxRetryWait  = 10_000_000
	maxRetryBeats = 32
	// batchDelay is how long a node may put off its work, in microseconds.
	batchDelay = 8_000
)

// A retryScript steers three nodes: the first leader, a follower that forwards, and the laggard.
type retryScript struct {
	*script
	first, follower string
	round           int
	value           int // of key 0
	begin           int // the number of messages before the first forwarded request
}

// retryOpening returns the opening of a cluster for retries. Those are counted from 0.
func retryOpening(number int) opening {
	return forwardingOpening(func(r *retryScript) {
		r.round = number % retryRounds
		interludes[number/retryRounds](r)
		r.conclude()
	})
}

// forwardingOpening plays a script once there is a leader, and holds back all forwarding from then.
func forwardingOpening(play func(*retryScript)) opening {
	begin := func(s *script) bool {
		r := &retryScript{script: s, first: s.other(s.laggard)}
		r.follower = s.other(r.first, s.laggard)
		r.install(r.first)
		r.serve(s.newWrite(r.first, 0))
		r.beat()
		r.value, r.begin, s.keys = s.written, len(s.cluster.Messages()), overtakenKey
		s.network.delays = r.isForwarding
		play(r)
		return false
	}
	return opening{nodes: 3, script: begin, extraActions: retryActions, endsAbruptly: true}
}

// acrossElection exposes a table of results that only the leader keeps.
func (r *retryScript) acrossElection() {
	r.forward()
	r.beat()
	r.install(r.laggard)
}

// acrossOwnElection exposes a node that appends its waiting requests as new ones when it leads.
func (r *retryScript) acrossOwnElection() {
	if r.round == roundUnaware { // without the entries, it could not be elected
		r.forwardUncommitted()
	} else {
		r.forward()
	}
	r.install(r.follower)
}

// beforeCommit lets the retry reach a new leader that has the first attempt in its log, and cannot
// commit it yet. That exposes a table that is checked only before the append.
func (r *retryScript) beforeCommit() {
	r.forwardUncommitted()
	r.install(r.laggard)
	r.awaitRetry()
	r.network.release(r.isAttemptAtLeader)
	r.work()
	r.network.release(func(m *virtual.Message) bool { return m.IsReply() && m.Dest == r.laggard })
}

// acrossRestart lets a retry reach the leader just after its restart. That exposes a follower that
// passes on the refusal, although the first attempt has taken effect.
func (r *retryScript) acrossRestart() {
	r.forward()
	r.awaitRetry()
	r.restart(r.first)
	r.network.delays = nil
	r.network.release(r.isAttempt)
	r.work()
	r.install(r.first)
}

// acrossTwoElections does the same with a deposed leader, for nodes that have no disk, or retry
// only when the leader changes.
func (r *retryScript) acrossTwoElections() {
	r.acrossElection()
	r.awaitRetry()
	r.beat()
	r.network.delays = func(m *virtual.Message) bool { return m.Dest == r.follower }
	r.promote(r.first)
	r.network.delays = nil
	r.network.release(func(m *virtual.Message) bool { return r.isAttempt(m) && m.Dest != r.first })
	r.work()
}

// acrossOutage holds back every retry for long. That exposes a follower that gives up with a
// definite error, and a result that expires while a retry can still arrive.
func (r *retryScript) acrossOutage() {
	r.forward()
	r.wait(r.isAnswered)
}

// acrossInstalledSnapshot elects a node that knows of the first attempt only from a snapshot.
func (r *retryScript) acrossInstalledSnapshot() {
	r.network.minority = []string{r.laggard}
	r.forward()
	r.compact()
	r.catchUp(profile{})
	if !slices.ContainsFunc(r.snapshots(), (*virtual.Message).Delivered) {
		r.isUnreached = true
	}
	r.install(r.laggard)
}

// acrossRestoredSnapshot restarts the leader when its own snapshot covers the first attempt.
func (r *retryScript) acrossRestoredSnapshot() {
	r.forward()
	r.compact()
	r.restart(r.first)
	r.install(r.first)
}
