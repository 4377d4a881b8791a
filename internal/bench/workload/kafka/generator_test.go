package kafka_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/kafka"
)

// allKeys has the keys of the drawn histories. No client asks for the last.
var allKeys = []string{"a", "b", "c"}

// form is the tool that has recorded a history.
type form int

const (
	ofBench     form = iota // with listings, and a read to the end at each node
	ofScript                // the bench with Maelstrom's final polls
	ofMaelstrom             // without phases, and without the messages of a poll that failed
)

// drawn is a history, with what its generator knows about it.
type drawn struct {
	*history.History
	form form
	load int // the number of operations before the final ones
}

func (h drawn) finals() []*history.Op { return h.Ops[min(h.load, len(h.Ops)):] }

func (h drawn) String() string {
	var text strings.Builder
	for _, op := range h.Ops {
		value, _ := json.Marshal(op.Entry().Value)
		fmt.Fprintf(&text, "%v-%v %s %s process %d: %s %s %s\n", op.Invoked, op.Returned,
			op.Phase, op.Node, op.Process, op.Entry().F, value, op.Outcome)
	}
	return fmt.Sprintf("%sincomplete: %q, untimed: %v", &text, h.Incomplete,
		len(h.Ops) > 0 && h.Ops[0].Untimed)
}

// prefix returns the first events, as they are read from a file. Without a seal, the cut is noticed
// only if an operation is in progress.
func (h drawn) prefix(events int, isSealed bool) drawn {
	cut := &history.History{}
	isNoticed := isSealed
	for _, whole := range h.Ops {
		op := *whole
		if op.Invoked.Index >= events {
			break
		}
		if op.Returned.Index >= events {
			op.Operation, op.Outcome, op.Returned.Index = invocation(&op), history.Info, events
			isNoticed = true
		}
		cut.Ops = append(cut.Ops, &op)
	}
	if isNoticed {
		cut.Incomplete = "it is cut off"
	}
	return drawn{cut, h.form, h.load}
}

// invocation returns an operation without its result.
func invocation(op *history.Op) history.Operation {
	switch o := op.Operation.(type) {
	case *kafka.Send:
		return &kafka.Send{Key: o.Key, Message: o.Message}
	case *kafka.Poll:
		return &kafka.Poll{}
	case *kafka.ReadToEnd:
		return &kafka.ReadToEnd{Keys: o.Keys}
	case *kafka.ListCommitted:
		return &kafka.ListCommitted{Keys: o.Keys}
	}
	return op.Operation
}

// fault is the way in which a broker sometimes goes wrong.
type fault int

const (
	noFault fault = iota
	wrongOffset
	wrongAcknowledgement
	wrongOutcome
	storesTwice
	losesTail
	wrongStart
	dropsMessage
	swapsMessages
	inventsMessage
	addsKey
	hidesTail
	wrongListing
	staysSilent
	faults
)

// consumer is a client thread.
type consumer struct {
	node     string
	process  int
	idle     time.Duration    // when its last operation returns
	position map[string]int64 // nil until the process has done something
}

// broker draws a history. Operations take effect one by one, each at some time in its interval.
type broker struct {
	drawn
	draws     *rand.Rand
	fault     fault
	now       time.Duration
	phase     history.Phase
	processes int
	sends     int
	keys      []string
	logs      reply
	commits   map[string][]int64
	late      []func() // updates of unknown outcome that may still take effect
}

const tick = 20 * time.Millisecond

func drawHistory(draws *rand.Rand) drawn {
	b := &broker{
		History: &history.History{}, form: form(max(0, draws.IntN(5)-2)),
		draws: draws, fault: fault(draws.IntN(int(faults))), phase: history.Load,
		keys: allKeys[:1+draws.IntN(2)], logs: reply{}, commits: map[string][]int64{},
	}
	clients := []*consumer{b.connect("n0"), b.connect("n1"), b.connect("n2")}
	for range 4 + draws.IntN(16) {
		b.act(clients[draws.IntN(len(clients))])
	}
	b.load, b.phase = len(b.Ops), history.Final
	b.now += 10 * time.Second
	for _, c := range clients[draws.IntN(3):] {
		*c = *b.connect(c.node)
		if b.form == ofBench {
			b.readToEnd(c)
		} else {
			b.pollAsMaelstrom(c)
		}
	}
	b.number(draws.IntN(4) == 0)
	return b.drawn
}

func (b *broker) oneIn(n int) bool { return b.draws.IntN(n) == 0 }

func (b *broker) errs(f fault) bool { return b.fault == f && b.oneIn(2) }

func (b *broker) ticks(n int) time.Duration { return tick * time.Duration(b.draws.IntN(n)) }

func (b *broker) outcome() history.Outcome {
	all := []history.Outcome{history.OK, history.OK, history.OK, history.Fail, history.Info}
	return all[b.draws.IntN(len(all))]
}

func (b *broker) connect(node string) *consumer {
	b.processes++
	return &consumer{node: node, process: b.processes, idle: b.now}
}

// await lets time pass until a client is idle. A late update may take effect meanwhile.
func (b *broker) await(c *consumer) {
	b.now = max(b.now, c.idle) + b.ticks(2)
	if len(b.late) > 0 && b.oneIn(4) {
		b.late[0]()
		b.late = b.late[1:]
	}
	if key := b.keys[0]; len(b.logs[key]) > 0 && b.errs(losesTail) && b.oneIn(4) {
		b.logs[key] = b.logs[key][:len(b.logs[key])-1]
	}
}

// record adds an operation that has just taken effect. After an unknown outcome, a new process
// replaces the client.
func (b *broker) record(c *consumer, o history.Operation, outcome history.Outcome) {
	op := &history.Op{Operation: o, Process: c.process, Node: c.node, Outcome: outcome}
	if b.form != ofMaelstrom {
		op.Phase = b.phase
	}
	op.Invoked.Time, op.Returned.Time = max(c.idle, b.now-b.ticks(6)), b.now+b.ticks(2)
	if b.oneIn(4) {
		op.Returned.Time += b.ticks(20)
	}
	b.Ops = append(b.Ops, op)
	if c.position == nil {
		c.position = map[string]int64{}
	}
	if outcome == history.Info {
		*c = *b.connect(c.node)
	}
	c.idle = op.Returned.Time
}

// number orders the events by time.
func (b *broker) number(isUntimed bool) {
	var events []*history.Moment
	for _, op := range b.Ops {
		events, op.Untimed = append(events, &op.Invoked, &op.Returned), isUntimed
	}
	slices.SortStableFunc(events, func(a, b *history.Moment) int {
		return cmp.Compare(a.Time, b.Time)
	})
	for i, e := range events {
		if e.Index = i; isUntimed {
			e.Time = time.Duration(i) * time.Second
		}
	}
	slices.SortFunc(b.Ops, func(a, b *history.Op) int { return a.Invoked.Index - b.Invoked.Index })
}

// update applies an effect as its outcome requires.
func (b *broker) update(outcome history.Outcome, effect func()) {
	switch {
	case b.errs(wrongOutcome) && b.oneIn(2):
		if outcome != history.OK {
			effect()
		}
	case outcome == history.OK, outcome == history.Info && b.oneIn(2):
		effect()
	case outcome == history.Info:
		b.late = append(b.late, effect)
	}
}

// act performs an operation of the load.
func (b *broker) act(c *consumer) {
	b.await(c)
	// Without phases, a new client that starts with an assign can look like a final one.
	mayAssign := b.form != ofMaelstrom || c.position != nil
	switch {
	case b.oneIn(30):
		b.record(c, &kafka.Crash{}, history.Info)
	case b.oneIn(3) || b.sends == 0 || !mayAssign:
		b.send(c, b.keys[b.draws.IntN(len(b.keys))])
	case len(c.position) == 0 && !b.oneIn(8), b.oneIn(8):
		keys := slices.DeleteFunc(slices.Clone(b.keys), func(string) bool { return b.oneIn(5) })
		if b.oneIn(8) {
			b.record(c, &kafka.Assign{Keys: keys}, history.Fail)
			return
		}
		b.assign(c, keys)
	default:
		b.poll(c, b.outcome())
	}
}

func (b *broker) send(c *consumer, key string) {
	b.sends++
	value, outcome := fmt.Sprint(b.sends), b.outcome()
	next := func() int64 {
		if len(b.logs[key]) == 0 {
			return int64(b.draws.IntN(4) / 3)
		}
		return b.logs[key][len(b.logs[key])-1].Offset + 1 + int64(b.draws.IntN(2))
	}
	offset := next()
	store := func() {
		if offset = next(); b.errs(wrongOffset) {
			offset = b.draws.Int64N(max(offset, 0)+2) - 1
		}
		b.logs[key] = append(b.logs[key], logs.Message{Offset: offset, Value: value})
		slices.SortStableFunc(b.logs[key], func(a, b logs.Message) int {
			return int(a.Offset - b.Offset)
		})
	}
	if b.update(outcome, store); b.errs(storesTwice) {
		store()
	}
	s := &kafka.Send{Key: key, Message: json.RawMessage(value)}
	if acknowledged := offset; outcome == history.OK {
		if s.Offset = &acknowledged; b.errs(wrongAcknowledgement) {
			acknowledged++
		}
	}
	b.record(c, s, outcome)
}

func (b *broker) assign(c *consumer, keys []string) {
	position := map[string]int64{}
	for _, key := range keys {
		position[key] = c.position[key]
	}
	c.position = position
	b.record(c, &kafka.Assign{Keys: keys}, history.OK)
}

// fetch answers a poll, and moves the client. During the load, a reply may be stale.
func (b *broker) fetch(c *consumer) reply {
	got := reply{}
	for _, key := range b.keys {
		from, isAsked := c.position[key]
		if !isAsked && !b.errs(addsKey) {
			continue
		}
		list := b.damage(b.messagesFrom(key, from))
		if len(list) == 0 && !b.oneIn(4) {
			continue
		}
		if c.position == nil {
			c.position = map[string]int64{}
		}
		for _, m := range list {
			from = max(from, m.Offset+1)
		}
		got[key], c.position[key] = list, from
	}
	return got
}

func (b *broker) messagesFrom(key string, from int64) []logs.Message {
	if b.errs(wrongStart) {
		from += b.draws.Int64N(5) - 2
	}
	list := slices.DeleteFunc(slices.Clone(b.logs[key]),
		func(m logs.Message) bool { return m.Offset < from })
	switch {
	case len(list) == 0:
		return list
	case b.phase == history.Final && b.errs(hidesTail):
		return list[:len(list)-1]
	case b.phase == history.Load && b.oneIn(6):
		return nil
	case b.oneIn(3):
		return list[:1]
	}
	return list
}

func (b *broker) damage(list []logs.Message) []logs.Message {
	if b.errs(inventsMessage) && b.phase == history.Load && len(list) == 0 {
		return []logs.Message{{Offset: b.draws.Int64N(2), Value: fmt.Sprint(b.sends + 1)}}
	}
	if len(list) == 0 {
		return list
	}
	i := b.draws.IntN(len(list))
	switch {
	case b.errs(dropsMessage):
		return slices.Delete(list, i, i+1)
	case b.errs(swapsMessages):
		list[0], list[i] = list[i], list[0]
	}
	return list
}

// lastOffsets returns the offsets that a client commits after a reply.
func lastOffsets(got reply) map[string]int64 {
	last := map[string]int64{}
	for key, list := range got {
		for _, m := range list {
			last[key] = max(last[key], m.Offset)
		}
	}
	return last
}

// poll performs a poll and its commit. An outcome other than OK is that of either.
func (b *broker) poll(c *consumer, outcome history.Outcome) {
	if outcome != history.OK && b.oneIn(3) {
		b.record(c, &kafka.Poll{}, outcome)
		return
	}
	got := b.fetch(c)
	offsets := lastOffsets(got)
	if len(offsets) == 0 {
		outcome = history.OK
	}
	b.update(outcome, func() {
		for key, offset := range offsets {
			b.commits[key] = append(b.commits[key], offset)
		}
	})
	if b.form == ofMaelstrom && outcome != history.OK {
		got = nil
	}
	b.record(c, &kafka.Poll{Messages: got}, outcome)
}

// pollAsMaelstrom polls until the client has all that is stored, or its time is up.
func (b *broker) pollAsMaelstrom(c *consumer) {
	b.assign(c, b.keys)
	process, isSilent := c.process, b.errs(staysSilent)
	for polls := 0; polls < 6 && c.process == process; polls++ {
		b.await(c)
		switch {
		case isSilent:
			b.record(c, &kafka.Poll{}, history.Fail)
		case b.oneIn(6):
			b.poll(c, b.outcome())
		default:
			b.poll(c, history.OK)
		}
		isBehind := func(key string) bool {
			offset, ok := lastOffsets(b.logs)[key]
			return ok && offset >= c.position[key]
		}
		if !slices.ContainsFunc(b.keys, isBehind) && b.oneIn(2) {
			return
		}
	}
}

// readToEnd performs the bench's final operations, for all keys together or one by one.
func (b *broker) readToEnd(c *consumer) {
	for keys := range slices.Chunk(b.keys, 1+b.draws.IntN(2)) {
		list := func() history.Operation { return b.list(keys) }
		read := func() history.Operation { return b.read(c, keys) }
		if !b.retry(c, list) || !b.retry(c, read) {
			return
		}
	}
}

// retry reports whether a final operation is served. An attempt that fails keeps its first poll.
func (b *broker) retry(c *consumer, attempt func() history.Operation) bool {
	for b.await(c); b.oneIn(6); b.await(c) {
		o := attempt()
		if read, ok := o.(*kafka.ReadToEnd); ok {
			read.Polls = read.Polls[:b.draws.IntN(2)]
		} else {
			o.(*kafka.ListCommitted).Offsets = nil
		}
		if b.record(c, o, history.Fail); b.fault == staysSilent {
			return false
		}
	}
	b.record(c, attempt(), history.OK)
	return true
}

func (b *broker) read(c *consumer, keys []string) *kafka.ReadToEnd {
	read := &kafka.ReadToEnd{Keys: keys}
	c.position = map[string]int64{}
	for _, key := range keys {
		c.position[key] = 0
	}
	for range 20 {
		got := b.fetch(c)
		if read.Polls = append(read.Polls, got); len(lastOffsets(got)) == 0 {
			break
		}
	}
	return read
}

// list returns the latest or the highest commit of each key.
func (b *broker) list(keys []string) *kafka.ListCommitted {
	offsets := map[string]int64{}
	for _, key := range keys {
		if all := b.commits[key]; len(all) > 0 {
			offsets[key] = []int64{all[len(all)-1], slices.Max(all)}[b.draws.IntN(2)]
		}
	}
	maps.DeleteFunc(offsets, func(_ string, offset int64) bool {
		return offset == 0 && b.fault%2 == 0
	})
	if key := keys[0]; b.errs(wrongListing) {
		all := append([]int64{b.draws.Int64N(3)}, b.commits[key]...)
		if offsets[key] = all[b.draws.IntN(len(all))]; b.oneIn(3) {
			delete(offsets, key)
		}
	}
	if b.errs(addsKey) && b.oneIn(4) {
		offsets[allKeys[2]] = 0
	}
	return &kafka.ListCommitted{Keys: keys, Offsets: offsets}
}
