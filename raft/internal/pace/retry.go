package pace

import (
	"math"
	"time"
)

// Bulk data, which is snapshot chunks and large forwarded commands, is sent again only on evidence
// that it was lost. A timeout is no such evidence: on a thin link the data may still be on its way,
// and copies would keep that link from ever draining. So after a timeout the sender pings the
// receiver. The ping travels behind the data, and if its reply comes first, the data was lost or
// dropped. The timeout doubles with each retransmission, in case the receiver is only slow.
//
// Log entries need no ping, because each heartbeat is one (core/flow.go).

const (
	// maxDoublings limits the backoff.
	maxDoublings = 3
	// A chunk is acknowledged on arrival, so one ping shows its loss. A command is acknowledged by
	// its entry, which may leave the leader behind the reply to the first ping.
	pingsForChunks, pingsForCommands = 1, 2
	// timePerByte extends the timeout by one second per megabyte of commands in flight. The leader
	// needs that time to replicate them.
	timePerByte = time.Microsecond
)

// Data describes what awaits an acknowledgment.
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
)

// Action is what to do about data that has not been acknowledged. The zero Action is to wait.
type Action struct {
	Resend bool
	Ping   uint32 // if not zero, ping the receiver with this number
}

// Timer is the state of data that awaits an acknowledgment.
type Timer struct {
	since     time.Duration // the last progress, retransmission or ping
	doublings int
	ping      uint32 // the number of the ping in flight, or zero
	answered  int    // the pings that have been answered
}

// Reset starts the timer over, for new data or after progress.
func (t *Timer) Reset(now time.Duration) { *t = Timer{since: now} }

// Postpone starts the timer over, but keeps its backoff.
func (t *Timer) Postpone(now time.Duration) { *t = Timer{since: now, doublings: t.doublings} }

// ChangeReceiver forgets the backoff and the pings.
func (t *Timer) ChangeReceiver() { t.Reset(t.since) }

// RecordReply records the reply to a ping. It ignores any other number.
func (t *Timer) RecordReply(number uint64) {
	if t.ping != 0 && number == uint64(t.ping) {
		t.ping, t.answered = 0, t.answered+1
	}
}

func (p *pacer) Retry(now time.Duration, t *Timer, data Data) Action {
	if data.Kind == Chunks {
		return p.retryBulk(now, t, p.resendAfter(), pingsForChunks)
	}
	timeout := p.resendAfter() + time.Duration(data.Bytes)*timePerByte
	if data.Bytes <= MaxRepeated || data.IsLocal {
		return Action{Resend: now-t.since >= timeout} // a copy costs little
	}
	return p.retryBulk(now, t, timeout, pingsForCommands)
}

// retryBulk pings the receiver after a timeout, until so many pings in turn have been answered.
func (p *pacer) retryBulk(now time.Duration, t *Timer, timeout time.Duration, pings int) Action {
	switch waited := now - t.since; {
	case t.answered >= pings:
		*t = Timer{since: now, doublings: min(t.doublings+1, maxDoublings)}
		return Action{Resend: true}
	case t.ping == 0 && (t.answered > 0 || waited >= timeout<<t.doublings):
		p.lastPing = p.lastPing%math.MaxUint32 + 1
		t.since, t.ping = now, p.lastPing
		return Action{Ping: t.ping}
	case t.ping != 0 && waited >= p.resendAfter(): // the ping may be lost too
		t.since = now
		return Action{Ping: t.ping}
	}
	return Action{}
}
