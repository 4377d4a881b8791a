package pace

import (
	"cmp"
	"math"
	"time"
)

// One timer decides when forwarded commands, snapshot chunks and the requests of a read are sent
// again. A timeout is enough where a copy costs little.
//
// Bulk data, which is snapshot chunks and large forwarded commands, is sent again only on evidence
// that it was lost. A timeout is no such evidence: on a thin link the data may still be on its way,
// and copies would keep that link from ever draining. So after a timeout the sender pings the
// receiver. The ping travels behind the data, and if its reply comes first, the data was lost or
// dropped.
//
// Log entries need no timer, because each heartbeat is a ping (core/flow.go).

const (
	// Except for small commands, the timeout doubles with each retransmission, in case the receiver
	// is only slow. For bulk data it grows to maxBackoff times resendAfter. maxDoublings prevents an
	// overflow.
	maxBackoff, maxDoublings = 8, 16
	// maxReadBackoff keeps the retries of a read within its client's timeout. A transport needs them
	// to find a way around a cut link.
	maxReadBackoff = 200 * time.Millisecond
	// A chunk is acknowledged on arrival, so one ping shows its loss. A command is acknowledged by
	// its entry, which may leave the leader behind the reply to the first ping.
	pingsForChunks, pingsForCommands = 1, 2
	// timePerByte extends the timeout by one second per megabyte of commands in flight. The leader
	// needs that time to replicate them.
	timePerByte = time.Microsecond
)

// Data describes what awaits an acknowledgement.
type Data struct {
	Kind    Kind
	Bytes   int  // of Commands
	IsLocal bool // the node has sent it to itself
}

// Kind is a kind of Data.
type Kind int

// The kinds of data.
const (
	Commands Kind = iota // forwarded to the leader
	Chunks               // of a snapshot
	Reads                // the requests of one round
)

// Action is what to do about data that has not been acknowledged. The zero Action is to wait.
type Action struct {
	Resend bool
	Ping   uint64 // if not zero, ping the receiver with this number
}

// Timer is the state of data that awaits an acknowledgement.
type Timer struct {
	since     time.Duration // the last progress, retransmission or ping
	first     retryBasis    // as Retry has first seen it after Reset or a retransmission
	doublings int
	ping      uint32 // the number of the ping in flight, or zero
	answered  int    // the pings that have been answered
}

// retryBasis holds the timeouts from which retryPolicy computes its own.
type retryBasis struct{ reply, election, bulk time.Duration }

// basis returns the current timeouts, as far as they have not grown while the timer runs.
func (t *Timer) basis(current retryBasis) retryBasis {
	t.first = cmp.Or(t.first, current)
	return retryBasis{
		min(t.first.reply, current.reply),
		min(t.first.election, current.election),
		min(t.first.bulk, current.bulk),
	}
}

// Reset starts the timer over, for new data or after progress.
func (t *Timer) Reset(now time.Duration) { *t = Timer{since: now} }

// Postpone starts the timer over, but keeps its backoff.
func (t *Timer) Postpone(now time.Duration) { *t = Timer{since: now, doublings: t.doublings} }

// RecordReply records the reply to a ping. It ignores any other number.
func (t *Timer) RecordReply(number uint64) {
	if t.ping != 0 && number == uint64(t.ping) {
		t.ping, t.answered = 0, t.answered+1
	}
}

// retryPolicy returns the timeout for data, and how many pings in turn must be answered after it.
func retryPolicy(by retryBasis, data Data, doublings int) (timeout time.Duration, pings int) {
	transfer := time.Duration(data.Bytes) * timePerByte
	bulk := by.bulk + transfer
	backoff := func(first time.Duration) time.Duration {
		return min(first<<doublings, maxBackoff*bulk)
	}
	switch {
	case data.Kind == Reads:
		return min(backoff(by.reply), max(maxReadBackoff, by.reply)), 0
	case data.Kind == Chunks:
		return backoff(bulk), pingsForChunks
	case data.Bytes > MaxRepeated && !data.IsLocal:
		return backoff(bulk), pingsForCommands
	}
	// A client waits, and the leader ignores all later commands meanwhile.
	return max(by.reply, by.election) + transfer, 0
}

func (p *pacer) Retry(now time.Duration, t *Timer, data Data) Action {
	by := t.basis(retryBasis{p.replyTimeout(), p.electionTimeout(), p.resendAfter()})
	timeout, pings := retryPolicy(by, data, t.doublings)
	waited := now - t.since
	isOverdue := waited >= timeout || t.answered > 0
	switch {
	case isOverdue && t.answered >= pings:
		*t = Timer{since: now, doublings: min(t.doublings+1, maxDoublings)}
		return Action{Resend: true}
	case isOverdue && t.ping == 0:
		p.lastPing = p.lastPing%math.MaxUint32 + 1
		t.since, t.ping = now, p.lastPing
		return Action{Ping: uint64(t.ping)}
	case t.ping != 0 && waited >= by.bulk: // the ping may be lost too
		t.since = now
		return Action{Ping: uint64(t.ping)}
	}
	return Action{}
}
