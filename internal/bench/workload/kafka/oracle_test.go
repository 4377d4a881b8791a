package kafka_test

// The model. Each key has one log: messages at distinct offsets from 0 on, which may have gaps. It
// has each acknowledged send at its offset, no failed send, and any of the other sends. The offsets
// of one client's sends increase. A poll returns, for keys that its client has, the first few
// messages from the client's position on. It may be stale, but has no message that is sent later.
//
// The commits take effect in an order that respects real time. One of unknown outcome may do so at
// any later time, or never. A listing shows offsets that were committed, none below the last commit
// of its key. It may omit a key without a commit, or with a last commit of 0.
//
// After the load, each node serves its final operations, and its final polls return the whole log.
// A send of unknown outcome may take effect between them, if they are not simultaneous. A history
// that is cut off is legal if it can be continued to a legal one.

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/checker/oracletest"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/kafka"
	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testseed"
)

func TestOracle(t *testing.T) {
	t.Parallel()
	oracletest.Compare(t, "Logs", max(short.Runs(5000), 1000), func(draws *rand.Rand) oracletest.Case {
		h := drawHistory(draws)
		if draws.IntN(3) == 0 {
			h = h.prefix(draws.IntN(2*len(h.Ops)), draws.IntN(2) == 0)
		}
		return oracletest.Case{
			Legal: oracle{drawn: h}.isLegal(), MayPass: oracle{drawn: h, weak: true}.isLegal(),
			Strict: create(nil).Check(h.History).Strict, History: h,
		}
	})
}

func TestListedOperationsAreIllegal(t *testing.T) {
	t.Parallel()
	oracletest.CheckListed(t, 3000, func(draws *rand.Rand) (oracletest.Case, oracletest.PartOracle) {
		h := drawHistory(draws)
		return oracletest.Case{Strict: create(nil).Check(h.History).Strict, History: h}, h.allows
	})
}

// allows reports whether some operations are legal without the others. Assignments stay, because
// they are the arguments of polls. Sends stay, but oblige nothing.
func (h drawn) allows(listed []*history.Op) bool {
	part := oracle{History: &history.History{}, form: h.form}
	for i, op := range h.Ops {
		list, isListing := op.Operation.(*kafka.ListCommitted)
		switch isListed := slices.Contains(listed, op); {
		case isListed && isListing && op.Outcome == history.OK:
			return h.allowsListing(listed, list)
		case isListed, op.Entry().F == "assign":
			part.Ops = append(part.Ops, op)
		case op.Entry().F == "send":
			part.Ops = append(part.Ops, oracletest.Unobliging(op))
		}
		if i < h.load {
			part.load = len(part.Ops)
		}
	}
	return part.isLegal()
}

// allowsListing is allows for a listing. The commits of the offsets that it shows stay.
func (h drawn) allowsListing(listed []*history.Op, list *kafka.ListCommitted) bool {
	return !slices.ContainsFunc(allKeys, func(key string) bool {
		part := oracle{History: &history.History{}}
		for _, op := range h.Ops {
			poll, isPoll := op.Operation.(*kafka.Poll)
			if slices.Contains(listed, op) {
				part.Ops = append(part.Ops, op)
			} else if isPoll && lastOffsets(poll.Messages)[key] == list.Offsets[key] {
				part.Ops = append(part.Ops, oracletest.Unobliging(op))
			}
		}
		return !part.explainsListings(key)
	})
}

func TestNoPrefixOfValidHistoryIsInvalid(t *testing.T) {
	t.Parallel()
	seed := testseed.Get(t)
	for i := range short.Runs[uint64](1000) {
		h := drawHistory(rand.New(rand.NewPCG(seed, i)))
		if create(nil).Check(h.History).Strict.Verdict != checker.Valid {
			continue
		}
		for events := range 2 * len(h.Ops) {
			cut := h.prefix(events, true)
			if r := create(nil).Check(cut.History).Strict; r.Verdict == checker.Invalid {
				t.Fatalf("%d events have %v, but all are valid:\n%v", events, r.Counts, h)
			}
		}
	}
}

// The bench's own histories are decided. Maelstrom discards a poll whose commit fails, and may then
// reject a correct log.
func TestStrictRejectsWhatMaelstromRejects(t *testing.T) {
	t.Parallel()
	seed := testseed.Get(t)
	hasFailedCommit := func(op *history.Op) bool {
		p, ok := op.Operation.(*kafka.Poll)
		return ok && p.Messages != nil && op.Outcome != history.OK
	}
	for i := range short.Runs[uint64](10_000) {
		h := drawHistory(rand.New(rand.NewPCG(seed, i)))
		if h.form != ofBench || slices.ContainsFunc(h.Ops, hasFailedCommit) {
			continue
		}
		r := create(nil).Check(h.History)
		isMissed := r.Official.Verdict == checker.Invalid && r.Strict.Verdict != checker.Invalid
		if isMissed || r.Strict.Verdict == checker.Unknown {
			t.Fatalf("officially %v, but strictly %s:\n%v", r.Official.Counts, r.Strict.Verdict, h)
		}
	}
}

// oracle searches for logs and orders of commits that explain a history.
type oracle struct {
	drawn
	// weak judges each listing alone, and lets any poll stand in for Maelstrom's final polls.
	weak bool
}

// reply has the messages of a poll, by key.
type reply = map[string][]logs.Message

// replies returns the results of an operation's polls, as far as the history has them.
func replies(op *history.Op) (all []reply) {
	switch o := op.Operation.(type) {
	case *kafka.Poll:
		if o.Messages != nil {
			all = append(all, o.Messages)
		}
	case *kafka.ReadToEnd:
		for _, got := range o.Polls {
			all = append(all, got)
		}
	}
	return all
}

func returns(op *history.Op, key string, m logs.Message) bool {
	return slices.ContainsFunc(replies(op), func(r reply) bool { return slices.Contains(r[key], m) })
}

func (o oracle) isLegal() bool {
	for _, key := range allKeys {
		if !o.findLog(key, o.Ops, nil) || !o.explainsListings(key) {
			return false
		}
	}
	return o.Incomplete != "" || o.servesFinals()
}

// servesFinals reports whether each node's last attempt succeeded. The bench stops at an operation
// that a node does not serve.
func (o oracle) servesFinals() bool {
	last := map[string]history.Outcome{}
	for _, op := range o.finals() {
		last[op.Node] = op.Outcome
	}
	return o.form != ofBench || !slices.Contains(slices.Collect(maps.Values(last)), history.Fail)
}

// stored is a message of a log, with its send.
type stored struct {
	logs.Message
	send *history.Op
}

// findLog tries every way in which the sends among ops can extend a log.
func (o oracle) findLog(key string, ops []*history.Op, log []stored) bool {
	if len(ops) == 0 {
		log = slices.SortedFunc(slices.Values(log),
			func(a, b stored) int { return int(a.Offset - b.Offset) })
		return o.explainsPolls(key, log) && o.explainsEnd(key, log)
	}
	op := ops[0]
	s, isSend := op.Operation.(*kafka.Send)
	if !isSend || s.Key != key || op.Outcome == history.Fail {
		return o.findLog(key, ops[1:], log)
	}
	appendAt := func(offset int64) bool {
		excludes := func(m stored) bool {
			return m.Offset == offset || m.send.Process == op.Process && m.Offset > offset
		}
		m := stored{logs.Message{Offset: offset, Value: string(s.Message)}, op}
		isFree := offset >= 0 && !slices.ContainsFunc(log, excludes)
		return isFree && o.findLog(key, ops[1:], append(log, m))
	}
	if op.Outcome == history.OK {
		return appendAt(*s.Offset)
	}
	return o.findLog(key, ops[1:], log) || slices.ContainsFunc(o.polledOffsets(s), appendAt)
}

// polledOffsets returns the offsets at which a message of unknown outcome can explain anything.
func (o oracle) polledOffsets(s *kafka.Send) (all []int64) {
	for _, op := range o.Ops {
		for _, got := range replies(op) {
			for _, m := range got[s.Key] {
				if m.Value == string(s.Message) {
					all = append(all, m.Offset)
				}
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// explainsPolls replays the clients.
func (o oracle) explainsPolls(key string, log []stored) bool {
	positions := map[int][]int64{} // by process, where it may be; none if it lacks the key
	for _, op := range o.Ops {
		at := o.positionsBefore(op, key, positions[op.Process], log)
		for _, got := range replies(op) {
			list, has := got[key]
			if has && at == nil && len(list) == 0 {
				at = []int64{0} // a client polls each key that a reply has named
			}
			if len(list) == 0 {
				continue
			}
			if !slices.ContainsFunc(at, func(from int64) bool { return fits(op, list, from, log) }) {
				return false
			}
			at = []int64{list[len(list)-1].Offset + 1}
		}
		positions[op.Process] = at
	}
	return true
}

// positionsBefore returns where a client may be before the recorded replies of an operation.
func (o oracle) positionsBefore(op *history.Op, key string, at []int64, log []stored) []int64 {
	switch did := op.Operation.(type) {
	case *kafka.ReadToEnd:
		if slices.Contains(did.Keys, key) {
			return []int64{0}
		}
		return nil
	case *kafka.Assign:
		if op.Outcome == history.OK && !slices.Contains(did.Keys, key) {
			return nil
		}
		if op.Outcome == history.OK && at == nil {
			return []int64{0}
		}
	case *kafka.Poll:
		for _, m := range log {
			if o.mayHideReply(op) && at != nil && m.Offset >= at[0] {
				at = append(at, m.Offset+1)
			}
		}
	}
	return at
}

// mayHideReply reports whether a poll may have failed only in its commit.
func (o oracle) mayHideReply(op *history.Op) bool {
	return o.form == ofMaelstrom && op.Outcome == history.Fail
}

// fits reports whether a list has the first messages of a log from an offset on.
func fits(poll *history.Op, list []logs.Message, from int64, log []stored) bool {
	for _, m := range log {
		if m.Offset < from || len(list) == 0 {
			continue
		}
		if list[0] != m.Message || poll.Returned.Index < m.send.Invoked.Index {
			return false
		}
		list = list[1:]
	}
	return len(list) == 0
}

// explainsEnd reports whether the final polls have all of a log that they must have.
func (o oracle) explainsEnd(key string, log []stored) bool {
	for _, m := range log {
		pollers := slices.DeleteFunc(slices.Clone(o.Ops),
			func(op *history.Op) bool { return !returns(op, key, m.Message) })
		for _, final := range o.finals() {
			if o.misses(final, key, m, pollers) {
				return false
			}
		}
	}
	return true
}

// misses reports whether a final operation ends a client's polls without a message that is due.
func (o oracle) misses(final *history.Op, key string, m stored, pollers []*history.Op) bool {
	isAcknowledged := m.send.Outcome == history.OK
	switch did := final.Operation.(type) {
	case *kafka.ReadToEnd:
		isDue := isAcknowledged ||
			slices.ContainsFunc(pollers, func(p *history.Op) bool { return !isLater(p, final) })
		isWhole := final.Outcome == history.OK && slices.Contains(did.Keys, key)
		return isWhole && isDue && !slices.Contains(pollers, final)
	case *kafka.Poll:
		if o.Incomplete != "" || !isAcknowledged || !o.givesUp(final) {
			return false
		}
		counts := func(p *history.Op) bool {
			return p.Process == final.Process || o.weak || final.Outcome != history.OK
		}
		return !slices.ContainsFunc(pollers, counts)
	}
	return false
}

// isLater reports whether a poll is clearly later than a final operation.
func isLater(poll, final *history.Op) bool {
	if poll.Untimed {
		return poll.Invoked.Index > final.Returned.Index
	}
	return poll.Returned.Time-final.Invoked.Time > 100*time.Millisecond
}

// givesUp reports whether one of Maelstrom's final clients ends with a poll that was not served, or
// with one that shows the end of the logs.
func (o oracle) givesUp(last *history.Op) bool {
	hasGaps := false
	for _, op := range o.finals() {
		if op.Process == last.Process && op.Invoked.Index > last.Invoked.Index {
			return false
		}
		hasGaps = hasGaps || op.Process == last.Process && o.mayHideReply(op)
	}
	isEmpty := len(lastOffsets(last.Operation.(*kafka.Poll).Messages)) == 0
	isFinalClient := slices.ContainsFunc(o.finals(), func(op *history.Op) bool {
		return op.Process == last.Process && op.Entry().F == "assign"
	})
	return isFinalClient && isEmpty && (last.Outcome != history.OK || !hasGaps)
}

// commit is the part of a poll's commit that concerns one key.
type commit struct {
	*history.Op
	offset int64
}

func (o oracle) explainsListings(key string) bool {
	var commits []commit
	var listings []*history.Op
	for _, op := range o.Ops {
		switch did := op.Operation.(type) {
		case *kafka.Poll:
			if offset, ok := lastOffsets(did.Messages)[key]; ok && op.Outcome != history.Fail {
				commits = append(commits, commit{op, offset})
			}
		case *kafka.ListCommitted:
			if op.Outcome == history.OK {
				listings = append(listings, op)
			}
		}
	}
	if !o.weak {
		return findOrder(key, nil, commits, listings)
	}
	return !slices.ContainsFunc(listings,
		func(l *history.Op) bool { return !findOrder(key, nil, commits, []*history.Op{l}) })
}

// findOrder tries every order of the open commits and the listings.
func findOrder(key string, done []int64, open []commit, listings []*history.Op) bool {
	if len(listings) == 0 {
		return true
	}
	isFree := func(op *history.Op) bool {
		return !slices.ContainsFunc(open, func(c commit) bool {
			return c.Outcome == history.OK && c.Returned.Index < op.Invoked.Index
		})
	}
	for i, l := range listings {
		isNext := !slices.ContainsFunc(listings, func(other *history.Op) bool {
			return other.Returned.Index < l.Invoked.Index
		})
		if isNext && isFree(l) && shows(l.Operation.(*kafka.ListCommitted), key, done) {
			return findOrder(key, done, open, slices.Delete(slices.Clone(listings), i, i+1))
		}
	}
	for i, c := range open {
		rest := slices.Delete(slices.Clone(open), i, i+1)
		if isFree(c.Op) && findOrder(key, append(done, c.offset), rest, listings) {
			return true
		}
	}
	return false
}

// shows reports whether a listing is right after the commits of some offsets, in their order.
func shows(list *kafka.ListCommitted, key string, done []int64) bool {
	offset, isListed := list.Offsets[key]
	switch {
	case !slices.Contains(list.Keys, key), len(done) == 0:
		return !isListed
	case isListed:
		return slices.Contains(done, offset) && offset >= done[len(done)-1]
	}
	return done[len(done)-1] == 0
}
