package session

import (
	"cmp"
	"container/list"
	"errors"
	"fmt"

	"maelraft/internal/base/capture"
	"maelraft/raft"
	"maelraft/raft/driver"
)

// Inner is the state machine to be wrapped: driver.StateMachine without the index, so that it needs
// to know nothing of Raft. It must be deterministic, and it is called one call at a time.
//
// Its state is stored as that of a driver.StateMachine is: as JSON, unless it is a
// driver.Snapshotter, whose Restore must not retain the bytes. Such a machine may also be a
// driver.Capturer or a driver.Streamer, as driver.Optional decides.
type Inner[C, R any] interface {
	// Apply executes a command.
	Apply(command C) R
	// Query answers a command without changing the state.
	Query(command C) R
}

// Command is a command together with the identity of its request.
type Command[C any] struct {
	// Client identifies one incarnation of a client: a client that restarts must use a new name. ID
	// identifies one of its requests. IDs may have gaps. They must increase, unless Seen is set;
	// requests in flight may overtake each other. Only a query needs neither; see ErrNoClient.
	Client string `json:"client"`
	ID     uint64 `json:"id"`
	// Seen is optional: if it is zero, Machine.Prepare sets it. Otherwise it is the log index that
	// the node had applied when the request first arrived there, and retransmissions keep it.
	Seen raft.Index `json:"seen"`
	// Op is the command for the wrapped machine.
	Op C `json:"do"`
}

// ErrNoClient is the driver's error for a command without a Client. The command has not entered the
// log, where it would pass for the retry of another client's.
var ErrNoClient = errors.New("session: not executed: Command.Client is empty; " +
	"give each client a unique name, and each of its commands a new ID")

// Status says whether a command was executed, and so whether Result.Result is valid.
type Status string

// The statuses of a command.
const (
	// Executed means that the command was executed, now or earlier, and Result holds its result.
	Executed Status = "executed"
	// Forgotten means that the command was not executed now, because it may have been executed
	// earlier and its answer evicted, or because its result could not be restored from a snapshot.
	// Its outcome is unknown.
	Forgotten Status = "forgotten"
	// Reused means that the command was not executed, because a different command with the same
	// client and ID was.
	Reused Status = "reused"
)

// Result is the answer to a Command.
type Result[R any] struct {
	Status Status `json:"status"`
	// Result is zero unless Status is Executed.
	Result R `json:"result"`
}

// The default limits. A new command is Forgotten only if more than DefaultAnswers others are
// executed while it is on its way into the log, or their names exceed DefaultNameBytes.
const (
	DefaultAnswers   = 1 << 16
	DefaultNameBytes = DefaultAnswers << 8 // 256 bytes per answer
)

// Limits bounds the stored answers. The limits decide what is evicted, so they are part of the
// replicated state: they must be the same on every node, and must not change while the log is kept.
type Limits struct {
	// Answers is how many of the most recent answers are stored; 0 selects DefaultAnswers. In
	// addition, the last answer is kept for up to as many clients.
	Answers int
	// NameBytes limits the total size of the client names in the stored answers; 0 selects
	// DefaultNameBytes.
	NameBytes int
	// ResultBytes limits the total size of the stored results, if they implement Sizer; 0 means no
	// limit.
	ResultBytes int
	// RequireSeen declares that the program sets Command.Seen. Otherwise, once commands without
	// Seen have filled half of a limit, the machine keeps every client's name and one ID for good.
	RequireSeen bool

	// Clients and AnswersPerClient are the limits with which release 1 ran; 0 selects its
	// defaults, 4096 and 64. They matter only for the data of that release (format2.go).
	Clients, AnswersPerClient int
}

// Sizer is a result that counts toward Limits.ResultBytes. Its size must be the same on every node,
// and in every version of the program, or the replicas would evict different answers. A snapshot
// whose results have grown beyond the limit is refused.
type Sizer interface{ Size() int }

// DigestMatcher is an Inner whose digest has changed. Stored answers keep the digest that they got,
// so without it a retry across the change is Reused.
type DigestMatcher[C any] interface {
	// HadDigest reports whether an earlier version of the program gave a command this digest.
	HadDigest(command C, digest uint64) bool
}

// Machine wraps a state machine with sessions. It implements driver.StateMachine and is, like it,
// called one call at a time. Apply takes constant time on top of the wrapped machine's.
type Machine[C any, R comparable] struct {
	inner   Inner[C, R]
	digest  func(C) uint64
	limits  Limits
	source  *capture.Source    // of inner
	format2 Format2Inner[C, R] // inner, or nil if driver.Optional does not allow that
	memory[R]
	old *oldTable[R] // nil unless the log began in format 2

	lacksDigest bool // see fingerprints
}

// memory holds the stored answers. An answer is immutable, because a snapshot that refers to it may
// still be being written.
type memory[R any] struct {
	// forgotten is the eviction index: the highest log index whose answer has been evicted.
	forgotten raft.Index
	// recent holds the answers to the most recent commands. kept holds older answers that were the
	// last of their client, at most one per client. Both are in log order, and are evicted from the
	// front.
	recent      []*answer[R]
	kept        *list.List               // of *answer[R]
	recentCount map[string]int           // the number of each client's answers in recent
	keptOf      map[string]*list.Element // each client's element of kept
	byRequest   index[R]
	nameBytes   int
	// resultBytes is the size of all remembered results.
	resultBytes int
	floors      floors

	// These are not replicated.
	history      *history // nil without TrackClients
	fingerprints fingerprints
}

func newMemory[R any]() memory[R] {
	return memory[R]{
		kept: list.New(), recentCount: map[string]int{}, keptOf: map[string]*list.Element{},
		byRequest: newIndex[R](), fingerprints: fingerprints{},
	}
}

// request identifies a request among those of all clients.
type request struct {
	client string
	id     uint64
}

// answer is the remembered result of one command.
type answer[R any] struct {
	request
	index  raft.Index // at which it was executed
	digest uint64
	result stored[R]
}

var (
	_ driver.StateMachine[Command[int], Result[int]] = (*Machine[int, int])(nil)
	_ driver.Rememberer[Command[int], Result[int]]   = (*Machine[int, int])(nil)
)

// New wraps inner, which the caller must not use afterward. The digest distinguishes two commands
// with the same ID. It must be the same in all processes, and must not change for existing commands
// when C gains a field. If it is nil, the machine compares the JSON of the two commands, unless it
// has the first only from a snapshot. New fails if a limit is negative, or if inner cannot be
// stored.
//
// Snapshots hold results as JSON. If that does not bring a result back as it was, a retry gets
// Forgotten at a node that has restored the snapshot. So export the fields of R, avoid interfaces,
// and carry an error as a string or a code.
//
// The digest runs before each Apply, and for each retry. A result's Size runs when the result is
// stored or evicted. Size and the JSON methods also run for each snapshot and restore, and may then
// run concurrently with Apply. So inner must not modify a map, a slice or the target of a pointer
// once a result refers to it. The methods Known, Prepare, Skip and Charged of inner are never
// called.
func New[C any, R comparable](inner Inner[C, R], digest func(C) uint64, limits Limits) (*Machine[C, R], error) {
	limits.Answers = cmp.Or(limits.Answers, DefaultAnswers)
	limits.NameBytes = cmp.Or(limits.NameBytes, DefaultNameBytes)
	if min(limits.Answers, limits.NameBytes, limits.ResultBytes, limits.Clients,
		limits.AnswersPerClient) < 0 {
		return nil, fmt.Errorf("session: negative limit in %+v", limits)
	}
	m := &Machine[C, R]{inner: inner, digest: digest, limits: limits, memory: newMemory[R]()}
	if digest == nil {
		m.digest = func(C) uint64 { return 0 }
		m.lacksDigest = true
	}
	m.format2, _ = driver.Optional[Format2Inner[C, R]](inner)
	var err error
	if m.source, err = capture.Of(inner); err != nil {
		return nil, fmt.Errorf("session: %w", err)
	}
	return m, nil
}

// Apply implements driver.StateMachine: it executes the command, unless it was executed before or
// may have been. The package comment explains the rule.
func (m *Machine[C, R]) Apply(index raft.Index, c Command[C]) Result[R] {
	if c.IsFormat2() {
		return m.applyFormat2(index, c)
	}
	if past, is := m.past(c); is {
		return past
	}
	digest := m.digest(c.Op) // first, because Apply may modify the command's slices or maps
	if m.lacksDigest {
		m.fingerprints[index] = fingerprint(c.Op)
	}
	m.source.NoteApply()
	result := m.inner.Apply(c.Op)
	hadForgotten := m.forgotten > 0
	a := &answer[R]{request{c.Client, c.ID}, index, digest, stored[R]{value: result}}
	m.history.executed(a.request)
	if c.Seen == 0 {
		m.startFloors(a, m.limits)
	}
	m.remember(a, m.limits)
	if m.old != nil && !hadForgotten && m.forgotten > 0 {
		m.old.trim()
	}
	return Result[R]{Status: Executed, Result: result}
}

// CheckBeforeLog is for package driver, which refuses a command if it returns an error. Apply
// accepts such a command, because a stored log may have one.
func (m *Machine[C, R]) CheckBeforeLog(c Command[C]) error {
	if c.Client == "" {
		return ErrNoClient
	}
	return nil
}

// Known implements driver.Rememberer. It never reports Forgotten, because that status is decided
// only at the command's position in the log.
func (m *Machine[C, R]) Known(c Command[C]) (result Result[R], is bool) {
	result, is = m.past(c)
	return result, is && result.Status != Forgotten
}

// past returns the result for a command that must not be executed, because it was or may have been
// executed before.
func (m *Machine[C, R]) past(c Command[C]) (result Result[R], is bool) {
	if result, is := m.pastFormat2(c); is {
		return result, true
	}
	answer := m.byRequest.find(request{c.Client, c.ID})
	known := answer != nil
	switch {
	case known && m.isOtherCommand(answer, c.Op):
		return Result[R]{Status: Reused}, true
	case known:
		return answer.result.forRetry(), true
	case c.Seen < m.forgotten:
		return Result[R]{Status: Forgotten}, true
	}
	return Result[R]{}, false
}

// remember stores an answer, and evicts what exceeds the limits. A busy client evicts its own older
// answers, but not the last answer of another client.
func (m *memory[R]) remember(a *answer[R], limits Limits) {
	m.track(a)
	m.recent = append(m.recent, a)
	m.recentCount[a.client]++
	if len(m.recent) > limits.Answers {
		if oldest := m.takeOldest(); m.recentCount[oldest.client] > 0 {
			m.forget(oldest)
		} else {
			m.keep(oldest)
		}
	}
	for m.keepsTooMuch(limits) {
		m.drop(m.kept.Front())
	}
	for m.exceedsBytes(limits) {
		m.forget(m.takeOldest())
	}
}

// keepsTooMuch reports whether the oldest answer in m.kept must be evicted.
func (m *memory[R]) keepsTooMuch(limits Limits) bool {
	if m.kept.Len() > limits.Answers {
		return true
	}
	return m.kept.Len() > 0 && m.exceedsBytes(limits)
}

func (m *memory[R]) exceedsBytes(limits Limits) bool {
	if limits.ResultBytes > 0 && m.resultBytes > limits.ResultBytes {
		return true
	}
	return m.nameBytes > limits.NameBytes
}

// keep moves an answer to kept, where it replaces an older answer to the same client. Otherwise a
// few clients with occasional requests would displace all the others.
func (m *memory[R]) keep(a *answer[R]) {
	if older := m.keptOf[a.client]; older != nil {
		m.drop(older)
	}
	m.keptOf[a.client] = m.kept.PushBack(a)
}

func (m *memory[R]) drop(kept *list.Element) {
	a := m.kept.Remove(kept).(*answer[R])
	delete(m.keptOf, a.client)
	m.forget(a)
}

// answers returns all stored answers, in log order.
func (m *memory[R]) answers() []*answer[R] {
	all := make([]*answer[R], 0, m.byRequest.len)
	for e := m.kept.Front(); e != nil; e = e.Next() {
		all = append(all, e.Value.(*answer[R]))
	}
	return append(all, m.recent...)
}

func (m *memory[R]) track(a *answer[R]) {
	m.byRequest.add(a)
	m.nameBytes += len(a.client)
	m.resultBytes += a.result.size()
}

// takeOldest removes the first of the recent answers.
func (m *memory[R]) takeOldest() *answer[R] {
	oldest := m.recent[0]
	m.recent[0] = nil // or the array would keep the result in memory
	m.recent = m.recent[1:]
	if m.recentCount[oldest.client]--; m.recentCount[oldest.client] == 0 {
		delete(m.recentCount, oldest.client)
	}
	return oldest
}

func (m *memory[R]) forget(a *answer[R]) {
	m.nameBytes -= len(a.client)
	m.resultBytes -= a.result.size()
	m.forgotten = max(m.forgotten, a.index)
	m.floors.raise(a.request)
	m.history.evicted(a.request)
	delete(m.fingerprints, a.index)
	m.byRequest.remove(a)
}

// Query implements driver.StateMachine. Its results are not stored, because a query is idempotent.
func (m *Machine[C, R]) Query(c Command[C]) Result[R] {
	return Result[R]{Status: Executed, Result: m.inner.Query(c.Op)}
}

// Len is the number of answers remembered, never more than twice Limits.Answers. Answers from a
// log of format 2 are not counted.
func (m *Machine[C, R]) Len() int { return m.byRequest.len }
