package session

import (
	"cmp"
	"container/list"
	"fmt"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// Inner is the state machine to be wrapped: driver.StateMachine without the index, so that it needs
// to know nothing of Raft. It must be deterministic, and it is called one call at a time.
type Inner[C, R any] interface {
	// Apply executes a command.
	Apply(command C) R
	// Query answers a command without changing the state.
	Query(command C) R
	// Snapshot returns the whole state. Equal states give equal bytes.
	Snapshot() []byte
	// Restore replaces the state by one that Snapshot returned, or refuses it and changes nothing.
	// It does not keep the bytes.
	Restore(state []byte) error
	// A machine may also be a driver.Capturer.
}

// Command is a command together with the name of the request that it came from.
type Command[C any] struct {
	// Client names the client, and ID the request among the client's. A name stands for one life of
	// one client, and an id for one request of it: whoever begins anew takes another name. Ids may
	// come in any order and with any gaps.
	Client string `json:"client"`
	ID     uint64 `json:"id"`
	// Seen is the log index that the node had applied when the request arrived there first. It
	// stays the same in all copies.
	Seen raft.Index `json:"seen"`
	// Op is for the wrapped machine.
	Op C `json:"do"`
}

// Status says what Result.Result is worth.
type Status string

// All that can become of a command.
const (
	// Executed: Result is the answer, fresh or remembered.
	Executed Status = "executed"
	// Forgotten: not executed now, because it may have been executed earlier and its answer
	// forgotten. Its fate is unknown.
	Forgotten Status = "forgotten"
	// Reused: not executed, because the client's id belongs to another command, which was executed.
	Reused Status = "reused"
)

// Result is the answer to a Command.
type Result[R any] struct {
	Status Status `json:"status"`
	// Result is zero unless Status is Executed.
	Result R `json:"result"`
}

// Default limits. More commands than that would have to be executed while one is on its way into
// the log.
const (
	DefaultAnswers   = 1 << 16
	DefaultNameBytes = DefaultAnswers << 8 // 256 bytes for each
)

// Limits bounds what is remembered. They decide what is forgotten and so belong to the replicated
// state: they must be the same on every node and must stay the same as long as the log is kept.
type Limits struct {
	// Answers is how many of the last answers are remembered, at least 1; 0 stands for
	// DefaultAnswers. Of as many other clients, their own last answer is.
	Answers int
	// NameBytes is how many bytes the clients' names may have in all of them together; 0 stands for
	// DefaultNameBytes.
	NameBytes int
	// ResultBytes is how many bytes the remembered results may have together, if they implement
	// Sizer; 0 is no limit.
	ResultBytes int

	// Clients and AnswersPerClient are the limits with which release d6e2edc ran; 0 stands for its
	// defaults, 4096 and 64. They matter only for the data of that release (format2.go).
	Clients, AnswersPerClient int
}

// Sizer is a result that counts towards Limits.ResultBytes. Its size must be the same on every node,
// also after a round trip through JSON.
type Sizer interface{ Size() int }

// Machine wraps a state machine with sessions. It implements driver.StateMachine and is, like it,
// called one call at a time. Apply takes constant time on top of the wrapped machine's.
type Machine[C any, R comparable] struct {
	inner  Inner[C, R]
	digest func(C) uint64
	limits Limits
	memory[R]
	old *oldTable[R] // nil unless the log began in format 2
}

// memory is what a machine remembers. Answers are never changed: a snapshot may still be written of
// them.
type memory[R any] struct {
	// forgotten is the highest log index of a command whose answer is forgotten.
	forgotten raft.Index
	// recent are the answers to the last commands, and kept those before them that were the last of
	// their client, one of each. Both are in the order of the log, and dropped from the front.
	recent    []*answer[R]
	kept      *list.List               // of *answer[R]
	of        map[string]int           // how many of recent are a client's
	keptOf    map[string]*list.Element // the one of kept that is a client's
	places    map[request]*answer[R]
	nameBytes int
	// resultBytes is the size of all remembered results.
	resultBytes int
}

func newMemory[R any]() memory[R] {
	return memory[R]{
		kept: list.New(), of: map[string]int{}, keptOf: map[string]*list.Element{},
		places: map[request]*answer[R]{},
	}
}

// request names a request among all.
type request struct {
	client string
	id     uint64
}

// answer is the remembered result of one command.
type answer[R any] struct {
	request
	index  raft.Index // at which it was executed
	digest uint64
	result R
}

var (
	_ driver.StateMachine[Command[int], Result[int]] = (*Machine[int, int])(nil)
	_ driver.Rememberer[Command[int], Result[int]]   = (*Machine[int, int])(nil)
)

// New wraps inner, which from then on belongs to the machine. The digest tells whether two commands
// under the same id are the same; it must be deterministic across processes. If it is nil then the
// id alone is trusted, and nothing is ever Reused. The only error is a negative limit.
func New[C any, R comparable](inner Inner[C, R], digest func(C) uint64, limits Limits) (*Machine[C, R], error) {
	limits.Answers = cmp.Or(limits.Answers, DefaultAnswers)
	limits.NameBytes = cmp.Or(limits.NameBytes, DefaultNameBytes)
	if min(limits.Answers, limits.NameBytes, limits.ResultBytes, limits.Clients,
		limits.AnswersPerClient) < 0 {
		return nil, fmt.Errorf("session: negative limit in %+v", limits)
	}
	if digest == nil {
		digest = func(C) uint64 { return 0 }
	}
	return &Machine[C, R]{inner: inner, digest: digest, limits: limits, memory: newMemory[R]()}, nil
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
	result := m.inner.Apply(c.Op)
	hadForgotten := m.forgotten > 0
	m.remember(&answer[R]{request{c.Client, c.ID}, index, m.digest(c.Op), result}, m.limits)
	if m.old != nil && !hadForgotten && m.forgotten > 0 {
		m.old.trim()
	}
	return Result[R]{Status: Executed, Result: result}
}

// Known implements driver.Rememberer. What is forgotten has to be so at its place in the log.
func (m *Machine[C, R]) Known(c Command[C]) (result Result[R], is bool) {
	result, is = m.past(c)
	return result, is && result.Status != Forgotten
}

// past returns the answer to a command that is not executed any more, because it was executed
// before or may have been.
func (m *Machine[C, R]) past(c Command[C]) (result Result[R], is bool) {
	if result, is := m.pastFormat2(c); is {
		return result, true
	}
	answer, known := m.places[request{c.Client, c.ID}]
	switch {
	case known && answer.digest != m.digest(c.Op):
		return Result[R]{Status: Reused}, true
	case known:
		return Result[R]{Status: Executed, Result: answer.result}, true
	case c.Seen < m.forgotten:
		return Result[R]{Status: Forgotten}, true
	}
	return Result[R]{}, false
}

// remember adds an answer, and makes room for it. Who asks much has its own older answers
// forgotten, and nobody else's last one.
func (m *memory[R]) remember(a *answer[R], limits Limits) {
	m.note(a)
	m.recent = append(m.recent, a)
	m.of[a.client]++
	if len(m.recent) > limits.Answers {
		if oldest := m.takeOldest(); m.of[oldest.client] > 0 {
			m.forget(oldest)
		} else {
			m.keep(oldest)
		}
	}
	for m.kept.Len() > limits.Answers || m.kept.Len() > 0 && m.exceedsBytes(limits) {
		m.drop(m.kept.Front())
	}
	for m.exceedsBytes(limits) {
		m.forget(m.takeOldest())
	}
}

func (m *memory[R]) exceedsBytes(limits Limits) bool {
	if limits.ResultBytes > 0 && m.resultBytes > limits.ResultBytes {
		return true
	}
	return m.nameBytes > limits.NameBytes
}

func (a *answer[R]) resultSize() int {
	if s, ok := any(&a.result).(Sizer); ok {
		return s.Size()
	}
	return 0
}

// keep keeps an answer in the place of an older one to the same client. Else a few clients that ask
// now and then would take the places of all others.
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

// answers returns all that are remembered, in the order of the log.
func (m *memory[R]) answers() []*answer[R] {
	all := make([]*answer[R], 0, len(m.places))
	for e := m.kept.Front(); e != nil; e = e.Next() {
		all = append(all, e.Value.(*answer[R]))
	}
	return append(all, m.recent...)
}

func (m *memory[R]) note(a *answer[R]) {
	m.places[a.request] = a
	m.nameBytes += len(a.client)
	m.resultBytes += a.resultSize()
}

// takeOldest removes the first of the recent answers.
func (m *memory[R]) takeOldest() *answer[R] {
	oldest := m.recent[0]
	m.recent = m.recent[1:]
	if m.of[oldest.client]--; m.of[oldest.client] == 0 {
		delete(m.of, oldest.client)
	}
	return oldest
}

func (m *memory[R]) forget(a *answer[R]) {
	m.nameBytes -= len(a.client)
	m.resultBytes -= a.resultSize()
	m.forgotten = max(m.forgotten, a.index)
	delete(m.places, a.request)
}

// Query implements driver.StateMachine. Queries are not remembered: to execute one twice does no
// harm.
func (m *Machine[C, R]) Query(c Command[C]) Result[R] {
	return Result[R]{Status: Executed, Result: m.inner.Query(c.Op)}
}

// Len is the number of answers remembered, never more than twice Limits.Answers. Answers from a
// log of format 2 are not counted.
func (m *Machine[C, R]) Len() int { return len(m.places) }
